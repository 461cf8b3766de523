<?xml version="1.0" encoding="utf-8"?>
<service>
  <short>failoverd</short>
  <description>The agents of a failoverd cluster talk to each other on this port. Data nodes also need the service postgresql.</description>
  <port protocol="tcp" port="7432"/>
</service>
