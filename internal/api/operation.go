package api

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"io"
	"net/http"
	"reflect"
	"slices"
	"strings"
	"sync"
	"unicode/utf8"

	"github.com/danielgtaylor/huma/v2"
	"github.com/danielgtaylor/huma/v2/adapters/humago"

	"github.com/demes-chat/demes/internal/node"
)

// Version is that of the API's contract. It grows when something is added.
const Version = "1.8.0"

const about = `The local API of a DeMes node.

All calls except /session, /contact and /openapi.json need the header "Authorization: Bearer TOKEN". The token is in the file api-token in the
data folder, and changes each time the node starts. Times are RFC 3339 in UTC, latencies are in milliseconds, and ids are opaque strings. Errors
are RFC 9457 problems: use their "code" in programs.

A time in a request may also be written as on the command line, such as 2026-12-24, yesterday or 7d. Without a zone it is in that of the node.`

// huma takes its error type from package variables: there is no other place to
// say what a problem looks like.
func init() {
	huma.NewError = fromHuma
	huma.DefaultArrayNullable = false // answers never hold null for a list
}

// newOperations makes the registry of calls: JSON only, described as OpenAPI
// 3.1, without links to schemas in the answers.
func newOperations(mux *http.ServeMux) huma.API {
	config := huma.DefaultConfig("DeMes local API", Version)
	config.Info.Description = about
	config.Components.Schemas = huma.NewMapRegistry("#/components/schemas/", schemaName)
	config.Components.SecuritySchemes = map[string]*huma.SecurityScheme{
		"token": {Type: "http", Scheme: "bearer", Description: "The token of this start of the node."},
	}
	config.Security = []map[string][]string{{"token": {}}}
	config.CreateHooks = nil
	config.Formats = map[string]huma.Format{"application/json": wellEncoded(huma.DefaultJSONFormat), "json": wellEncoded(huma.DefaultJSONFormat)}
	config.OpenAPIPath, config.DocsPath, config.SchemasPath = "", "", ""
	return humago.NewWithPrefix(mux, BasePath, config)
}

// wellEncoded refuses bodies that are not UTF-8: read as JSON, they would become
// another text in silence.
func wellEncoded(format huma.Format) huma.Format {
	read, write := format.Unmarshal, format.Marshal
	format.Marshal = func(w io.Writer, value any) error { return write(spelled{w}, value) }
	format.Unmarshal = func(raw []byte, out any) error {
		if !utf8.Valid(raw) {
			return errors.New("is not UTF-8 text")
		}
		return read(bytes.TrimPrefix(raw, []byte("\ufeff")), out) // Windows saves a file so
	}
	return format
}

// schemaName drops the word View, which only tells the package demes' nouns
// from what is shown of them.
func schemaName(t reflect.Type, hint string) string {
	name := huma.DefaultSchemaNamer(t, hint)
	if name == "ProblemView" {
		return "ProblemNote" // Problem is an HTTP answer
	}
	return strings.TrimSuffix(name, "View")
}

// call describes one operation.
func call(id, method, path string, status int, summary string) huma.Operation {
	return huma.Operation{
		OperationID: id, Method: method, Path: path, DefaultStatus: status, Summary: summary,
		Tags: []string{strings.Trim(strings.SplitN(path, "/", 3)[1], "{}")},
	}
}

// empty is an answer that says all with its status.
type empty struct{}

// answer is one JSON object.
type answer[T any] struct{ Body T }

func answered[T any](body T, err error) (*answer[T], error) {
	if err != nil {
		return nil, err
	}
	return &answer[T]{Body: body}, nil
}

// register adds an operation on the node, which ends in bounded time.
func register[I, O any](s *Server, op huma.Operation, handle func(context.Context, *node.Node, *I) (*O, error)) {
	addOperation(s, op, bounded(withNode(s, handle)))
}

// registerLong adds an operation on the node that takes as long as its caller lets it.
func registerLong[I, O any](s *Server, op huma.Operation, handle func(context.Context, *node.Node, *I) (*O, error)) {
	addOperation(s, op, withNode(s, handle))
}

// registerWithoutNode adds an operation that needs no node, and ends in bounded time.
func registerWithoutNode[I, O any](s *Server, op huma.Operation, handle func(context.Context, *I) (*O, error)) {
	addOperation(s, op, bounded(handle))
}

// withNode gives a handler the node that is served once the request has arrived. The profile
// may have been locked since the request was let in.
func withNode[I, O any](s *Server, handle func(context.Context, *node.Node, *I) (*O, error)) func(context.Context, *I) (*O, error) {
	return func(ctx context.Context, in *I) (*O, error) {
		n := s.node.Load()
		if n == nil {
			return nil, lockedProblem()
		}
		return handle(ctx, n, in)
	}
}

// bounded ends a handler's context after callTimeout.
func bounded[I, O any](handle func(context.Context, *I) (*O, error)) func(context.Context, *I) (*O, error) {
	return func(ctx context.Context, in *I) (*O, error) {
		ctx, cancel := context.WithTimeout(ctx, callTimeout)
		defer cancel()
		return handle(ctx, in)
	}
}

// worksWhenFull reports whether an operation has to work on a full disk: it deletes something, or protects the user.
func worksWhenFull(op huma.Operation) bool {
	return op.Method == http.MethodDelete ||
		slices.Contains([]string{"block", "change-network-settings", "change-notifications", "change-storage", "leave-chat", "set-privacy"}, op.OperationID)
}

// within has a handler run by another function.
func within[I, O any](run func(func() error) error, handle func(context.Context, *I) (*O, error)) func(context.Context, *I) (*O, error) {
	return func(ctx context.Context, in *I) (out *O, err error) {
		err = run(func() error {
			out, err = handle(ctx, in)
			return err
		})
		return out, err
	}
}

// addOperation adds an operation whose errors become problems.
func addOperation[I, O any](s *Server, op huma.Operation, handle func(context.Context, *I) (*O, error)) {
	if s.cfg.WithReserve != nil && worksWhenFull(op) {
		handle = within(s.cfg.WithReserve, handle)
	}
	huma.Register(s.api, op, func(ctx context.Context, in *I) (*O, error) {
		out, err := handle(ctx, in)
		if err != nil {
			return nil, s.problemOf(op.OperationID, err)
		}
		return out, nil
	})
}

// done answers 202 with nothing.
func done(err error) (*empty, error) {
	if err != nil {
		return nil, err
	}
	return &empty{}, nil
}

// describe adds what huma cannot see. It returns what renders the document, once and only if
// somebody asks for it: that takes longer than all the rest of New.
func describe(api huma.API) (render func() []byte) {
	spec := api.OpenAPI()
	describeLive(spec)
	describeContact(spec)
	return sync.OnceValue(func() []byte {
		raw, err := json.MarshalIndent(spec, "", "  ")
		if err != nil {
			panic("api: the description of the calls is no JSON: " + err.Error())
		}
		return append(raw, '\n')
	})
}
