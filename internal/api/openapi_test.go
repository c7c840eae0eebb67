package api

import (
	"bytes"
	"encoding/json"
	"flag"
	"net/http/httptest"
	"os"
	"strconv"
	"strings"
	"sync"
	"testing"

	"github.com/danielgtaylor/huma/v2"

	"github.com/demes-chat/demes/internal/api/route"
)

//go:generate go test . -run TestOpenAPIIsCommitted -update

var update = flag.Bool("update", false, "write openapi.json anew")

func TestOpenAPIIsCommitted(t *testing.T) {
	s, _ := newTestServer(t)
	served := ask{path: "openapi.json", token: "-"}.to(s).Body.Bytes()
	if *update {
		if err := os.WriteFile("openapi.json", served, 0o644); err != nil {
			t.Fatal(err)
		}
	}
	committed, err := os.ReadFile("openapi.json")
	if err != nil || !bytes.Equal(committed, served) {
		t.Fatalf("openapi.json is not what the code says (%v): run `go generate ./internal/api` and commit it", err)
	}
}

// TestEveryContractedCallIsDescribed names the calls, so that none gets lost.
func TestEveryContractedCallIsDescribed(t *testing.T) {
	s, _ := newTestServer(t)
	var spec struct {
		OpenAPI    string                               `json:"openapi"`
		Paths      map[string]map[string]map[string]any `json:"paths"`
		Components struct {
			Schemas map[string]any `json:"schemas"`
		} `json:"components"`
	}
	if err := json.Unmarshal(s.spec(), &spec); err != nil {
		t.Fatal(err)
	}
	for path, calls := range map[string][]string{
		"/node": {"get", "patch"}, "/chats": {"get", "post"}, "/chats/{chat}": {"get", "patch", "delete"}, "/chats/{chat}/start": {"post"},
		"/chats/{chat}/invites": {"get", "post", "put"}, "/chats/{chat}/invites/{id}": {"delete"}, "/pasted": {"post"}, "/joins": {"get", "post"}, "/joins/{join}": {"get", "delete"}, "/chats/{chat}/knocks/{device}": {"post"},
		"/chats/{chat}/messages": {"get", "post"}, "/chats/{chat}/handover": {"post"}, "/chats/{chat}/members/{device}": {"delete"},
		"/chats/{chat}/continue": {"post"}, "/chats/{chat}/leave": {"post"}, "/live": {"get"}, "/shutdown": {"post"}, "/faults": {"get", "put"}, "/session": {"post"}, "/contact": {"get"},
		"/chats/{chat}/files": {"get", "post"}, "/chats/{chat}/files/{file}": {"get"},
		"/chats/{chat}/join-them": {"post"}, "/chats/{chat}/typing": {"post"}, "/chats/{chat}/read": {"post"},
		"/lock": {"get", "post", "put"}, "/unlock": {"post"}, "/account": {"get", "patch"}, "/account/words": {"post"}, "/account/export": {"post"},
		"/chats/{chat}/safety/{account}":        {"get", "put"},
		"/chats/{chat}/messages/{device}/{seq}": {"get", "patch", "delete"}, "/chats/{chat}/messages/{device}/{seq}/reactions/{emoji}": {"put", "delete"},
		"/chats/{chat}/members/{account}/role": {"put"},
	} {
		for _, method := range calls {
			call := spec.Paths[path][method]
			if call == nil || call["summary"] == "" || call["operationId"] == "" {
				t.Errorf("%s %s is not described", method, path)
			}
		}
		if len(spec.Paths[path]) != len(calls) {
			t.Errorf("%s takes %d methods, want %v", path, len(spec.Paths[path]), calls)
		}
	}
	for _, name := range []string{"Chat", "Message", "Node", "Member", "Join", "Invite", "Knock", "LinkFault", "Problem", "LiveEvent",
		"MessageEvent", "ChatEvent", "KnockEvent", "JoinEvent", "TypingEvent", "StreamEvent"} {
		if spec.Components.Schemas[name] == nil {
			t.Errorf("there is no schema %s", name)
		}
	}
	if spec.OpenAPI != "3.1.0" || bytes.Contains(s.spec(), []byte("$schema")) {
		t.Errorf("OpenAPI %s, want 3.1.0 and no $schema", spec.OpenAPI)
	}
}

var description struct {
	sync.Once
	spec *huma.OpenAPI
}

// descriptionOf returns the description of the API, which is the same for every server.
func descriptionOf(s *Server) *huma.OpenAPI {
	description.Do(func() { description.spec = describe(s.routes) })
	return description.spec
}

// checkAnswer compares an answer with the description of its call, if it is a described one.
func checkAnswer(t testing.TB, s *Server, a ask, w *httptest.ResponseRecorder) {
	t.Helper()
	_, pattern := s.calls.Handler(a.request())
	method, path, _ := strings.Cut(pattern, " "+route.BasePath)
	item := descriptionOf(s).Paths[path]
	if item == nil || w.Code >= 300 {
		return
	}
	op := map[string]*huma.Operation{"GET": item.Get, "POST": item.Post, "PUT": item.Put, "PATCH": item.Patch, "DELETE": item.Delete}[method]
	described := op.Responses[strconv.Itoa(w.Code)]
	if described == nil {
		t.Fatalf("%s: status %d is not described", a, w.Code)
	}
	if w.Header().Get("Content-Type") == "application/json" {
		checkJSON(t, s, op.OperationID, described.Content["application/json"].Schema, w.Body.Bytes())
	}
}

// checkEvent compares a live event with its description.
func checkEvent(t testing.TB, s *Server, frame []byte) {
	t.Helper()
	checkJSON(t, s, "a live event", descriptionOf(s).Components.Schemas.Map()["LiveEvent"], frame)
}

func checkJSON(t testing.TB, s *Server, what string, schema *huma.Schema, raw []byte) {
	t.Helper()
	var parsed any
	if err := json.Unmarshal(raw, &parsed); err != nil {
		t.Fatalf("%s: %v", what, err)
	}
	var result huma.ValidateResult
	huma.Validate(descriptionOf(s).Components.Schemas, schema, huma.NewPathBuffer(nil, 0), huma.ModeReadFromServer, parsed, &result)
	if len(result.Errors) > 0 {
		t.Errorf("%s is not what openapi.json says: %v\n%s", what, result.Errors, raw)
	}
}
