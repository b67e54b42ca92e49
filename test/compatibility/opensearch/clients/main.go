// Makes every call of opensearch-go that concerns the cluster. Prints a line for each: its name, and
// 200, the status of the error, or the error.
package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"reflect"
	"strings"

	"github.com/opensearch-project/opensearch-go/v4"
	api "github.com/opensearch-project/opensearch-go/v4/opensearchapi"
)

type call struct {
	name string
	// Nil for a request without arguments.
	request any
}

var json = strings.NewReader
var logs = []string{"logs-1"}
var yes = true

var calls = []call{
	{"Info", nil},
	{"Ping", nil},
	{"ComponentTemplate.Create", api.ComponentTemplateCreateReq{
		ComponentTemplate: "parts",
		Body:              json(`{"template": {"settings": {"number_of_shards": 2}}}`),
	}},
	{"ComponentTemplate.Get", api.ComponentTemplateGetReq{ComponentTemplate: "parts"}},
	{"ComponentTemplate.Exists", api.ComponentTemplateExistsReq{ComponentTemplate: "parts"}},
	{"IndexTemplate.Create", api.IndexTemplateCreateReq{
		IndexTemplate: "logs",
		Body:          json(`{"index_patterns": ["logs-*"], "composed_of": ["parts"]}`),
	}},
	{"IndexTemplate.Get", api.IndexTemplateGetReq{IndexTemplates: "logs"}},
	{"IndexTemplate.Exists", api.IndexTemplateExistsReq{IndexTemplate: "logs"}},
	{"IndexTemplate.Simulate", api.IndexTemplateSimulateReq{IndexTemplate: "logs"}},
	{"IndexTemplate.SimulateIndex", api.IndexTemplateSimulateIndexReq{Index: "logs-1"}},
	{"Template.Create", api.TemplateCreateReq{
		Template: "old",
		Body:     json(`{"index_patterns": ["old-*"], "settings": {"number_of_shards": 1}}`),
	}},
	{"Template.Get", api.TemplateGetReq{Templates: []string{"old"}}},
	{"Template.Exists", api.TemplateExistsReq{Template: "old"}},

	{"Indices.Create", api.IndicesCreateReq{
		Index: "logs-1",
		Body: json(`{"settings": {"number_of_replicas": 1}, "aliases": {"logs": {"is_write_index": true}},
			"mappings": {"properties": {"at": {"type": "date"}}}}`),
	}},
	{"Indices.Mapping.Put", api.MappingPutReq{
		Indices: logs,
		Body:    json(`{"properties": {"id": {"type": "keyword"}}}`),
	}},
	{"Indices.Settings.Put", api.SettingsPutReq{Indices: logs, Body: json(`{"refresh_interval": "5s"}`)}},
	{"Indices.Alias.Put", api.AliasPutReq{Indices: logs, Alias: "all"}},
	{"Aliases", api.AliasesReq{Body: json(`{"actions": [{"add": {"index": "logs-1", "alias": "more"}}]}`)}},
	{"Cluster.Health", api.ClusterHealthReq{
		Indices: logs,
		Params:  api.ClusterHealthParams{WaitForStatus: "green", Level: "shards"},
	}},
	{"Indices.Get", api.IndicesGetReq{Indices: logs}},
	{"Indices.Exists", api.IndicesExistsReq{Indices: logs}},
	{"Indices.Mapping.Get", api.MappingGetReq{Indices: logs}},
	{"Indices.Mapping.Field", api.MappingFieldReq{Indices: logs, Fields: []string{"at"}}},
	{"Indices.Settings.Get", api.SettingsGetReq{Indices: logs}},
	{"Indices.Alias.Get", api.AliasGetReq{Indices: logs}},
	{"Indices.Alias.Exists", api.AliasExistsReq{Indices: logs, Alias: []string{"all"}}},
	{"Indices.Stats", api.IndicesStatsReq{Indices: logs}},
	{"Indices.Segments", api.IndicesSegmentsReq{Indices: logs}},
	{"Indices.Recovery", api.IndicesRecoveryReq{Indices: logs}},
	{"Indices.ShardStores", api.IndicesShardStoresReq{
		Indices: logs,
		Params:  api.IndicesShardStoresParams{Status: []string{"all"}},
	}},
	{"Indices.Resolve", api.IndicesResolveReq{Indices: []string{"logs*"}}},
	{"Indices.Rollover", api.IndicesRolloverReq{Alias: "logs", Body: json(`{"conditions": {"max_age": "7d"}}`)}},

	{"Cluster.State", api.ClusterStateReq{}},
	{"Cluster.Stats", nil},
	{"Cluster.PendingTasks", nil},
	{"Cluster.RemoteInfo", nil},
	{"Cluster.AllocationExplain", api.ClusterAllocationExplainReq{
		Body: &api.ClusterAllocationExplainBody{Index: "logs-1", Shard: 0, Primary: true},
	}},
	{"Cluster.PutSettings", api.ClusterPutSettingsReq{
		Body: json(`{"persistent": {
			"cluster.routing.allocation.awareness.attributes": "zone",
			"cluster.routing.allocation.awareness.force.zone.values": "a,b"
		}}`),
	}},
	{"Cluster.GetSettings", api.ClusterGetSettingsReq{
		Params: api.ClusterGetSettingsParams{IncludeDefaults: &yes},
	}},
	{"Cluster.Reroute", api.ClusterRerouteReq{
		Body:   json(`{"commands": []}`),
		Params: api.ClusterRerouteParams{DryRun: &yes, Explain: &yes},
	}},
	{"Cluster.PostVotingConfigExclusions", api.ClusterPostVotingConfigExclusionsReq{
		Params: api.ClusterPostVotingConfigExclusionsParams{NodeNames: "m1"},
	}},
	{"Cluster.DeleteVotingConfigExclusions", nil},
	{"Cluster.PutDecommission", api.ClusterPutDecommissionReq{
		AwarenessAttrName: "zone", AwarenessAttrValue: "a",
	}},
	{"Cluster.GetDecommission", api.ClusterGetDecommissionReq{AwarenessAttrName: "zone"}},
	{"Cluster.DeleteDecommission", nil},
	{"Nodes.Info", nil},
	{"Nodes.Stats", nil},
	{"Nodes.Usage", nil},
	{"Nodes.HotThreads", nil},
	{"Nodes.ReloadSecurity", nil},
	{"Tasks.List", nil},
	{"Tasks.Get", api.TasksGetReq{TaskID: "m1:1"}},
	{"Tasks.Cancel", api.TasksCancelReq{TaskID: "m1:1"}},
	{"Dangling.Get", nil},
	{"Dangling.Import", api.DanglingImportReq{
		IndexUUID: "none", Params: api.DanglingImportParams{AcceptDataLoss: &yes},
	}},
	{"Dangling.Delete", api.DanglingDeleteReq{
		IndexUUID: "none", Params: api.DanglingDeleteParams{AcceptDataLoss: &yes},
	}},

	{"Cat.Aliases", nil},
	{"Cat.Allocation", nil},
	{"Cat.ClusterManager", nil},
	{"Cat.Count", nil},
	{"Cat.FieldData", nil},
	{"Cat.Health", nil},
	{"Cat.Indices", nil},
	{"Cat.Master", nil},
	{"Cat.NodeAttrs", nil},
	{"Cat.Nodes", nil},
	{"Cat.PendingTasks", nil},
	{"Cat.Plugins", nil},
	{"Cat.Recovery", nil},
	{"Cat.Repositories", nil},
	{"Cat.Segments", nil},
	{"Cat.Shards", nil},
	{"Cat.Snapshots", api.CatSnapshotsReq{Repository: "_all"}},
	{"Cat.Tasks", nil},
	{"Cat.Templates", nil},
	{"Cat.ThreadPool", nil},

	{"DataStream.Create", api.DataStreamCreateReq{DataStream: "stream"}},
	{"DataStream.Get", nil},
	{"DataStream.Stats", nil},
	{"DataStream.Delete", api.DataStreamDeleteReq{DataStream: "stream"}},
	{"Indices.Analyze", api.IndicesAnalyzeReq{Body: api.IndicesAnalyzeBody{Text: []string{"a b"}}}},
	{"Indices.ValidateQuery", api.IndicesValidateQueryReq{Indices: logs}},
	{"Indices.Count", api.IndicesCountReq{Indices: logs}},
	{"Indices.FieldCaps", api.IndicesFieldCapsReq{
		Indices: logs, Params: api.IndicesFieldCapsParams{Fields: []string{"*"}},
	}},
	{"Indices.Refresh", api.IndicesRefreshReq{Index: logs}},
	{"Indices.Flush", api.IndicesFlushReq{Indices: logs}},
	{"Indices.Forcemerge", api.IndicesForcemergeReq{Indices: logs}},
	{"Indices.ClearCache", api.IndicesClearCacheReq{Indices: logs}},
	{"Indices.Clone", api.IndicesCloneReq{Index: "logs-1", Target: "copy"}},
	{"Indices.Shrink", api.IndicesShrinkReq{Index: "logs-1", Target: "copy"}},
	{"Indices.Split", api.IndicesSplitReq{Index: "logs-1", Target: "copy"}},
	{"Index", api.IndexReq{Index: "logs-1", Body: json(`{"id": "a"}`)}},
	{"Search", api.SearchReq{Indices: logs}},

	{"Indices.Block", api.IndicesBlockReq{Indices: logs, Block: "write"}},
	{"Indices.Close", api.IndicesCloseReq{Index: "logs-1"}},
	{"Indices.Open", api.IndicesOpenReq{Index: "logs-1"}},
	{"Indices.Alias.Delete", api.AliasDeleteReq{Indices: logs, Alias: []string{"all"}}},
	{"Indices.Delete", api.IndicesDeleteReq{Indices: logs}},
	{"IndexTemplate.Delete", api.IndexTemplateDeleteReq{IndexTemplate: "logs"}},
	{"Template.Delete", api.TemplateDeleteReq{Template: "old"}},
	{"ComponentTemplate.Delete", api.ComponentTemplateDeleteReq{ComponentTemplate: "parts"}},
}

func main() {
	config := api.Config{Client: opensearch.Config{Addresses: os.Args[1:]}}
	client, err := api.NewClient(config)
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
	called := map[string]bool{}
	for _, one := range calls {
		called[one.name] = true
		fmt.Println(one.name, outcomeOf(client, one))
	}
	for _, name := range strings.Fields(`Cat Cluster ComponentTemplate Dangling DataStream IndexTemplate
		Indices Indices.Alias Indices.Mapping Indices.Settings Nodes Tasks Template`) {
		namespace := namespaceOf(client, strings.Split(name, "."))
		for i := range namespace.NumMethod() {
			method := name + "." + namespace.Type().Method(i).Name
			if !called[method] {
				fmt.Println(method, "was not called")
			}
		}
	}
}

func namespaceOf(client *api.Client, path []string) reflect.Value {
	namespace := reflect.ValueOf(client).Elem()
	for _, name := range path {
		namespace = namespace.FieldByName(name)
	}
	return namespace
}

func outcomeOf(client *api.Client, one call) string {
	path := strings.Split(one.name, ".")
	last := len(path) - 1
	method := namespaceOf(client, path[:last]).MethodByName(path[last])
	// Some methods take a pointer.
	parameter := method.Type().In(1)
	request := reflect.Zero(parameter)
	if one.request != nil {
		request = reflect.ValueOf(one.request)
		if parameter.Kind() == reflect.Pointer {
			request = reflect.New(parameter.Elem())
			request.Elem().Set(reflect.ValueOf(one.request))
		}
	}
	results := method.Call([]reflect.Value{reflect.ValueOf(context.Background()), request})
	err, _ := results[1].Interface().(error)
	var structured *opensearch.StructError
	var text *opensearch.StringError
	switch {
	case err == nil:
		return "200"
	case errors.As(err, &structured):
		return fmt.Sprint(structured.Status)
	case errors.As(err, &text):
		return fmt.Sprint(text.Status)
	default:
		return strings.ReplaceAll(err.Error(), "\n", " ")
	}
}
