module quidditch-master/test/programs/telegraf

go 1.27.0

require github.com/influxdata/telegraf v1.37.2
