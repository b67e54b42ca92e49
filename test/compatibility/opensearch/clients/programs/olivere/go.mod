module quidditch-master/test/programs/olivere

go 1.27.0

require github.com/olivere/elastic/v7 v7.0.32
