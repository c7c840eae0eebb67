package sweep

import (
	"context"
	"encoding/json"
	"maps"
	"slices"
	"strings"
	"time"
)

// queries lists the forms in which a GET route is timed. Any other is timed without a query.
var queries = map[string][]string{
	"/search":                {"?q=the", "?q=t", "?q=grandma+ticket+cake", "?files=true"},
	"/search/imports":        {"?q=the"},
	"/chats/{chat}/gallery":  {"?kind=media", "?kind=files", "?kind=links"},
	"/chats/{chat}/messages": {"", "?after=1000"},

	"/live": nil, "/frames": nil, // streams without an end
	"/chats/{chat}/export": nil, // a large step
}

// bodies has a sample for each changing route that leaves the scene usable. It is timed with that body.
var bodies = map[string]string{
	"POST /chats":                 `{"title":"New"}`,
	"PATCH /chats/{chat}":         `{"description":"Ours"}`,
	"PATCH /chats/{chat}/desk":    `{"draft":"well"}`,
	"POST /chats/{chat}/invites":  `{}`,
	"POST /chats/{chat}/messages": `{"text":"hello"}`,
	"POST /chats/{chat}/polls":    `{"question":"When?","options":["now","later"]}`,
	"POST /chats/{chat}/read":     `{"position":{position}}`,
	"POST /chats/{chat}/typing":   ``,
	"POST /chats/{chat}/watch":    ``,
	"POST /storage/drop":          `{"dry_run":true,"before":"2100-01-01T00:00:00Z"}`,
	"POST /account/words":         `{}`,
	"PATCH /node":                 `{"name":"Ann"}`,
	"PATCH /notifications":        `{"sound":true}`,
	"PUT /privacy":                `{"hide_read":false}`,

	"PUT /chats/{chat}/safety/{account}":                             `{"verified":true}`,
	"PATCH /chats/{chat}/messages/{device}/{seq}":                    `{"text":"edited"}`,
	"PUT /chats/{chat}/messages/{device}/{seq}/pin":                  ``,
	"DELETE /chats/{chat}/messages/{device}/{seq}/pin":               ``,
	"PUT /chats/{chat}/messages/{device}/{seq}/star":                 ``,
	"DELETE /chats/{chat}/messages/{device}/{seq}/star":              ``,
	"PUT /chats/{chat}/messages/{device}/{seq}/reactions/{emoji}":    ``,
	"DELETE /chats/{chat}/messages/{device}/{seq}/reactions/{emoji}": ``,
}

// callTimeout ends a call that waits for something.
const callTimeout = 20 * time.Second

// sweepRoutes times each route of the node's OpenAPI document.
func (s *scene) sweepRoutes() {
	var document struct{ Paths map[string]map[string]any }
	s.node.Must("GET", "/openapi.json", nil, &document)
	paths := slices.Sorted(maps.Keys(document.Paths))
	for _, method := range []string{"GET", "POST", "PATCH", "PUT", "DELETE"} {
		for _, path := range paths {
			if document.Paths[path][strings.ToLower(method)] != nil {
				s.sweepRoute(method, path)
			}
		}
	}
}

func (s *scene) sweepRoute(method, path string) {
	name := method + " " + path
	body, hasSample := bodies[name]
	if method != "GET" && !hasSample {
		s.untimed = append(s.untimed, name)
		return
	}
	forms, hasForms := queries[path]
	if method != "GET" || !hasForms {
		forms = []string{""}
	}
	var content any
	if body != "" {
		content = json.RawMessage(s.values.Replace(body))
	}
	for _, query := range forms {
		s.measure(name+query, func() (time.Duration, error) {
			ctx, cancel := context.WithTimeout(context.Background(), callTimeout)
			defer cancel()
			return 0, s.node.API().Call(ctx, method, s.values.Replace(path)+query, content, nil)
		})
	}
}
