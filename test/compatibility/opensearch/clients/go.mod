module quidditch-master/test/opensearch/clients

go 1.27.0

require github.com/opensearch-project/opensearch-go/v4 v4.8.1

require golang.org/x/sync v0.23.0 // indirect
