package surface

import (
	"encoding/json"
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"slices"
	"strings"
	"testing"

	"github.com/spf13/cobra"
)

// edit changes a text in one place. It is a break if want, a part of the report, is not empty.
type edit struct{ from, to, want string }

func checkBreaks(t *testing.T, change string, breaks []string, want string) {
	t.Helper()
	if report := strings.Join(breaks, "\n"); !strings.Contains(report, want) || want == "" && report != "" {
		t.Errorf("%s: the report is %q, want %q", change, report, want)
	}
}

func checkEdits(t *testing.T, text string, edits []edit, breaks func(old, later string) []string) {
	t.Helper()
	for _, e := range edits {
		if n := strings.Count(text, e.from); n != 1 {
			t.Fatalf("%s stands %d times in the text", e.from, n)
		}
		checkBreaks(t, e.from+" → "+e.to, breaks(text, strings.Replace(text, e.from, e.to, 1)), e.want)
	}
}

func TestGoBreaksAreFound(t *testing.T) {
	const source = `package p
const Limit = 5
var Default int
type ID [4]byte
type Doer interface{ Do() }
type inner struct{ Deep int }
type T struct{ inner; Name string "json:\"name\""; hidden int }
func (T) Get(key string) error { return nil }
func Keys[K comparable](k K) {}`
	describe := func(source string) Facts {
		files, facts := token.NewFileSet(), Facts{}
		file := must(parser.ParseFile(files, "p.go", source, 0))(t)
		facts.addPackage(must(new(types.Config).Check("p", files, []*ast.File{file}, nil))(t))
		return facts
	}
	checkEdits(t, source, []edit{
		{"var Default int", "var Default, More int; func (T) Put() {}", ""},
		{"hidden int", "other bool; Age int", ""},
		{"key string", "name string", ""},
		{"package p", "package q", "package p: was p, is q"},
		{"const Limit = 5", "", "p.Limit: gone"},
		{"Limit = 5", "Limit = 6", "p.Limit: was"},
		{"const Limit", "var Limit", "p.Limit: was"},
		{"Default int", "Default int64", "p.Default: was"},
		{"[4]byte", "[8]byte", "p.ID: was"},
		{"Do()", "Do(); Undo()", "p.Doer: was"},
		{"Deep int", "deep int", "p.T.Deep: gone"},
		{"Name string", "Title string", "p.T.Name: gone"},
		{"Name string", "Name *string", "p.T.Name: was"},
		{`\"name\"`, `\"title\"`, "p.T.Name: was"},
		{"hidden int", "hidden []int", "p.T with ==: gone"},
		{"(T) Get", "(*T) Get", "p.T.Get: gone"},
		{"key string", "key ...string", "p.T.Get: was"},
		{") error", ") any", "p.T.Get: was"},
		{"K comparable", "K ~int", "p.Keys: was"},
	}, func(old, later string) []string { return describe(old).Breaks(describe(later)) })
}

func TestRouteBreaksAreFound(t *testing.T) {
	const document = `{"security":[{"token":[]}],"paths":{"/chats":{"post":{"operationId":"found","security":[],
"parameters":[{"name":"limit","in":"query","schema":{"type":"integer","minimum":1,"maximum":9,"default":5}}],
"requestBody":{"content":{"application/json":{"schema":{"$ref":"#/components/schemas/In"}}}},
"responses":{"201":{"headers":{"ETag":{}},"content":{"text/json":{"schema":{"oneOf":[{"$ref":"#/components/schemas/Out"},{"type":"boolean"}]}}}}}}}},
"components":{"schemas":{
"In":{"type":"object","required":["title"],"properties":{"title":{"type":"string","maxLength":99},"mode":{"enum":["a","b"]}}},
"Out":{"required":["id"],"type":"object","properties":{"id":{"format":"int64","type":"integer"},"state":{"enum":["on","off"]},
"tags":{"items":{"type":"number"}},"next":{"$ref":"#/components/schemas/Out"}}}}}}`
	read := func(text string) (routes *Routes) {
		must(0, json.Unmarshal([]byte(text), &routes))(t)
		return routes
	}
	checkEdits(t, document, []edit{
		{`"paths":{`, `"paths":{"/more":{"get":{}},`, ""},
		{`"parameters":[`, `"parameters":[{"name":"more","in":"query"},`, ""},
		{`"mode":`, `"more":{},"mode":`, ""},
		{`"state":`, `"more":{},"state":`, ""},
		{`["title"]`, `[]`, ""},
		{`["id"]`, `["id","state"]`, ""},
		{`"off"`, `"off","idle"`, ""},
		{`"maximum":9`, `"maximum":10`, ""},
		{`"type":"string"`, `"type":["string","null"]`, ""},
		{`{"type":"boolean"}`, `{"type":"boolean"},{"type":"object"}`, ""},
		{`"/chats"`, `"/rooms"`, "POST /chats: gone"},
		{`"post"`, `"put"`, "POST /chats: gone"},
		{`"found"`, `"create"`, "id: was found"},
		{`"security":[],`, ``, "security: was"},
		{`"limit"`, `"count"`, "query limit: gone"},
		{`"query"`, `"header"`, "query limit: gone"},
		{`"query"`, `"query","required":true`, "query limit: required"},
		{`"parameters":[`, `"parameters":[{"name":"more","in":"query","required":true},`, "query more: required"},
		{`"minimum":1`, `"minimum":2`, "minimum is 2"},
		{`"maximum":9`, `"maximum":8`, "maximum is 8"},
		{`"default":5`, `"default":6`, "default: was 5"},
		{`"requestBody":{`, `"requestBody":{"required":true,`, "request: required"},
		{`"application/json"`, `"text/plain"`, "application/json: gone"},
		{`"mode"`, `"kind"`, "request In.mode: gone"},
		{`["title"]`, `["title","mode"]`, "request In.mode: required"},
		{`["title"]`, `["title"],"additionalProperties":false`, "takes no other fields"},
		{`"type":"string"`, `"type":"integer"`, "request In.title: was [string]"},
		{`"maxLength":99`, `"maxLength":98`, "maxLength is 98"},
		{`"maxLength":99`, `"minLength":1`, "minLength is 1"},
		{`"maxLength":99`, `"pattern":"a+"`, "title pattern"},
		{`"maxLength":99`, `"enum":["x"]`, "title: only [x]"},
		{`"a","b"`, `"a"`, "mode: value b gone"},
		{`"201"`, `"200"`, "201: gone"},
		{`"ETag"`, `"Tag"`, "header ETag: gone"},
		{`"state"`, `"phase"`, "answer Out.state: gone"},
		{`["id"]`, `[]`, "answer Out.id: may be missing"},
		{`"int64","type":"integer"`, `"int64","type":["integer","null"]`, "answer Out.id: was [integer]"},
		{`"int64"`, `"int32"`, "id format"},
		{`"on","off"`, `"on"`, "value off gone"},
		{`"number"`, `"object"`, "answer Out.tags[]: was"},
		{`,{"type":"boolean"}`, ``, "was [boolean]"},
		{`{"type":"boolean"}`, `{"type":"boolean"},{"type":"null"}`, "may be [null]"},
	}, func(old, later string) []string { return read(old).Breaks(read(later)) })
}

func TestCommandBreaksAreFound(t *testing.T) {
	type tree struct{ root, send *cobra.Command }
	describe := func(change func(tree)) Facts {
		c := tree{&cobra.Command{Use: "demes"}, &cobra.Command{Use: "send", Aliases: []string{"say"}, Args: cobra.RangeArgs(1, 2)}}
		c.root.PersistentFlags().Bool("json", false, "")
		c.send.Flags().StringP("chat", "c", "", "")
		c.root.AddCommand(c.send)
		change(c)
		return Commands(c.root)
	}
	old := describe(func(tree) {})
	for name, c := range map[string]struct {
		change func(tree)
		want   string
	}{
		"additions":     {func(c tree) { c.send.Flags().Int("n", 0, ""); c.root.AddCommand(&cobra.Command{Use: "new"}) }, ""},
		"an old alias":  {func(c tree) { c.send.Use, c.send.Aliases = "write", []string{"send", "say"} }, ""},
		"a hidden flag": {func(c tree) { c.send.Flag("chat").Hidden = true }, ""},
		"command":       {func(c tree) { c.root.RemoveCommand(c.send) }, "demes send: gone"},
		"alias":         {func(c tree) { c.send.Aliases = nil }, "demes say: gone"},
		"arguments":     {func(c tree) { c.send.Args = cobra.ExactArgs(1) }, "demes send with 2 arguments: gone"},
		"flag":          {func(c tree) { c.send.ResetFlags() }, "demes send --chat: gone"},
		"inherited":     {func(c tree) { c.root.ResetFlags(); c.root.Flags().Bool("json", false, "") }, "demes send --json: gone"},
		"shorthand":     {func(c tree) { c.send.ResetFlags(); c.send.Flags().String("chat", "", "") }, "demes send -c: gone"},
		"type":          {func(c tree) { c.send.ResetFlags(); c.send.Flags().IntP("chat", "c", 0, "") }, "--chat: was string"},
		"default":       {func(c tree) { c.send.Flag("chat").DefValue = "x" }, "--chat: was"},
		"required":      {func(c tree) { _ = c.send.MarkFlagRequired("chat") }, "demes send without flags: gone"},
	} {
		checkBreaks(t, name, old.Breaks(describe(c.change)), c.want)
	}
}

func TestOnlyKnownBreaksPass(t *testing.T) {
	changes := []deliberate{{file: CommandsFile, names: []string{"demes pin"}}, {file: GoFile, names: []string{"demes pins"}}}
	got := unexplained(changes, CommandsFile, []string{"demes pin: gone", "demes pin --off: gone", "demes pins: gone"})
	if want := []string{"demes pins: gone"}; !slices.Equal(got, want) {
		t.Errorf("it reports %q, want %q", got, want)
	}
	checkBreaks(t, "no difference", unexplained(changes, CommandsFile, nil), "but not broken: demes pin")
}
