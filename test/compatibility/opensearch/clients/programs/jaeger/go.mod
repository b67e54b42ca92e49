module quidditch-master/test/programs/jaeger

go 1.27.0

require github.com/jaegertracing/jaeger v1.62.0

// From the go.mod of Jaeger.
replace github.com/Shopify/sarama => github.com/Shopify/sarama v1.33.0
