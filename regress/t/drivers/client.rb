# client.rb - repeats a query through Active Record; see "run".

require 'logger'
require 'active_record'

url, _, sql, pause = ARGV
$stdout.sync = true
# libpq prints the server's notices there, which are no failed requests.
$stderr.reopen(File::NULL)
ActiveRecord::Base.establish_connection(url)
loop do
  begin
    # Rails takes a connection from its pool for each request.
    puts ActiveRecord::Base.connection_pool.with_connection { |connection|
      connection.transaction { connection.exec_query(sql).rows[0][0] }
    }
  rescue StandardError => e
    puts e.message.tr("\n", ' ')
  end
  sleep pause.to_f
end
