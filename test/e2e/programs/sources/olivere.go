// Uses olivere/elastic with its default settings, which include sniffing. The argument is the URL
// of one data node.
package main

import (
	"context"
	"fmt"
	"io"
	"maps"
	"net/http"
	"os"
	"slices"
	"strconv"
	"strings"

	"github.com/olivere/elastic/v7"
)

const index = "olivere"

// URLs of the nodes that have received a document.
type recorder map[string]bool

func (urls recorder) RoundTrip(request *http.Request) (*http.Response, error) {
	if request.Method == http.MethodPut {
		urls["http://"+request.URL.Host] = true
	}
	return http.DefaultTransport.RoundTrip(request)
}

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

func main() {
	ctx := context.Background()
	urls := recorder{}
	http.DefaultClient.Transport = urls
	client := must(elastic.NewClient(elastic.SetURL(os.Args[1])))

	bulk := client.Bulk().Index(index).Refresh("true")
	for number := range 30 {
		id, document := strconv.Itoa(number), map[string]int{"number": number}
		if number < 10 {
			must(client.Index().Index(index).Id(id).BodyJson(document).Do(ctx))
		} else {
			bulk.Add(elastic.NewBulkIndexRequest().Id(id).Doc(document))
		}
	}
	must(bulk.Do(ctx))
	fmt.Println("written to:", strings.Join(slices.Sorted(maps.Keys(urls)), " "))
	fmt.Println("get:", string(must(client.Get().Index(index).Id("3").Do(ctx)).Source))

	var ids []string
	last := elastic.NewRangeQuery("number").Gte(27)
	for _, hit := range must(client.Search(index).Query(last).Sort("number", false).Do(ctx)).Hits.Hits {
		ids = append(ids, hit.Id)
	}
	fmt.Println("search:", strings.Join(ids, " "))

	scrolled := map[string]bool{}
	scroll := client.Scroll(index).Size(7)
	for page, err := scroll.Do(ctx); err != io.EOF; page, err = scroll.Do(ctx) {
		for _, hit := range must(page, err).Hits.Hits {
			scrolled[hit.Id] = true
		}
	}
	fmt.Println("scroll:", len(scrolled))

	first := elastic.NewRangeQuery("number").Lt(10)
	deletion := must(client.DeleteByQuery(index).Query(first).Refresh("true").Do(ctx))
	fmt.Println("deleted by query:", deletion.Deleted)
	fmt.Println("count:", must(client.Count(index).Do(ctx)))
}
