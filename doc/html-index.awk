# Prints index.html for "make html": a link to each of the given manual pages,
# with the description from its NAME section.
BEGIN {
	print "<!DOCTYPE html>"
	print "<html lang=\"en\"><meta charset=\"utf-8\">"
	print "<title>The failoverd manual</title>"
	print "<h1>The failoverd manual</h1>"
	print "<p>Start with failover-tutorial(7).  In an emergency, read failover(7)."
	print "<dl>"
}
$1 == ".Nd" {
	file = FILENAME
	sub(/.*\//, "", file)
	name = substr(file, 1, length(file) - 2) "(" substr(file, length(file)) ")"
	print "<dt><a href=\"" file ".html\">" name "</a><dd>" substr($0, 5)
}
END {
	print "</dl></html>"
}
