package chatroutes

import (
	"context"
	"net/http"
	"strconv"
	"strings"

	"github.com/danielgtaylor/huma/v2"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/api/problem"
	"github.com/demes-chat/demes/internal/api/route"
	"github.com/demes-chat/demes/internal/node"
)

func registerImports(r *route.Registry) {
	bytes := map[string]*huma.MediaType{"application/octet-stream": route.RawBytes()}
	add := route.Operation("import-chat", http.MethodPost, "/chats/{chat}/imports", http.StatusOK,
		"Import the export of a WhatsApp or Telegram chat, or a chat that DeMes has saved, for this device. The call returns when that is done. It adds only the messages that the user's earlier imports lack")
	add.RequestBody = &huma.RequestBody{Required: true, Description: "WhatsApp's text, Telegram's result.json or a saved chat, alone or with its folder in a ZIP or tar archive. Up to 200 GB, of which 2 GB are imported: see over_limit.", Content: bytes}
	add.BodyReadTimeout = -1 // a large file takes minutes
	route.RegisterLong(r, add, importChat)
	route.Register(r, route.Operation("get-import-status", http.MethodGet, "/imports", http.StatusOK, "The progress of the imports that run, and the one that is paused"),
		func(_ context.Context, n *node.Node, _ *struct{}) (*route.Answer[demes.ImportStatus], error) {
			return route.Answered(n.ImportStatus(), nil)
		})
	route.Register(r, route.Operation("discard-paused-import", http.MethodDelete, "/imports/paused", http.StatusNoContent, "Delete what a paused import has stored"),
		func(ctx context.Context, n *node.Node, _ *struct{}) (*route.Empty, error) {
			return route.Done(n.DiscardPausedImport(ctx))
		})
	route.Register(r, route.Operation("list-imports", http.MethodGet, "/chats/{chat}/imports", http.StatusOK, "The imports of a chat: this device's, and those that members have shared"),
		func(ctx context.Context, n *node.Node, in *route.ChatPath) (*route.Answer[importsOutput], error) {
			all, err := n.ListImports(ctx, in.ChatID())
			return route.Answered(importsOutput{all}, err)
		})
	route.RegisterLong(r, route.Operation("share-import", http.MethodPost, "/chats/{chat}/imports/{id}/share", http.StatusOK, "Send an import to the members, as a message with a file"),
		func(ctx context.Context, n *node.Node, in *ImportPath) (*route.Answer[demes.ImportView], error) {
			return route.Answered(n.ShareImport(ctx, in.ChatID(), in.ID))
		})
	route.Register(r, route.Operation("delete-import", http.MethodDelete, "/chats/{chat}/imports/{id}", http.StatusAccepted, "Delete an import as a whole. A shared one is deleted for everybody, by whoever may delete its message"),
		func(ctx context.Context, n *node.Node, in *deleteImportInput) (*route.Empty, error) {
			return route.Done(n.DeleteImport(ctx, in.ChatID(), in.ID, in.Here))
		})
	route.Register(r, route.Operation("list-imported", http.MethodGet, "/chats/{chat}/imports/{id}/messages", http.StatusOK, "A page of the messages of an import, oldest first"),
		func(ctx context.Context, n *node.Node, in *importedInput) (*route.Answer[demes.ImportedPage], error) {
			return route.Answered(n.ImportedMessages(ctx, in.ChatID(), in.ID, in.After, in.Limit))
		})
	read := route.Operation("read-imported-file", http.MethodGet, "/chats/{chat}/imports/{id}/messages/{number}/file", http.StatusOK, "The bytes of the file of an imported message. Range is supported")
	read.Responses = map[string]*huma.Response{"200": {Description: "The bytes of the file.", Content: bytes}}
	route.RegisterLong(r, read, readImportedFile)
	route.Register(r, route.Operation("search-imports", http.MethodGet, "/search/imports", http.StatusOK, "Find imported messages, the newest first"), searchImports)
}

type importInput struct {
	route.ChatPath
	Name    string   `query:"name" maxLength:"1024" doc:"The name of the file. Its content decides how it is read."`
	Dates   string   `query:"dates" enum:"dmy,mdy,ymd" doc:"The order of day, month and year. Needed only if the file leaves that open: then the call fails without it, with dates-ambiguous."`
	From    string   `query:"from" maxLength:"1024" doc:"The title of one chat, if the file has several, as Telegram's export of an account does. Without it, such a call fails with chat-ambiguous, and a dry run lists the chats."`
	Members []string `query:"member,explode" maxItems:"1024" doc:"ACCOUNT=NAME: the user takes this name in the file for that member. Can be repeated."`
	Share   bool     `query:"share" doc:"Also send it to the members."`
	DryRun  bool     `query:"dry_run" doc:"Only say what the file has, and how its dates can be read."`

	Resumable bool  `query:"resumable" doc:"If the call is cut off or the node stops, pause the import: see get-import-status. Repeating the call continues it."`
	Oversized int64 `query:"oversized" minimum:"0" doc:"How many bytes of a tar archive are in files above 2 GB. They are never stored, so the node asks for no room for them."`

	upload
}

// Resolve implements huma.Resolver: the body is not read into memory.
func (in *importInput) Resolve(ctx huma.Context) []error {
	in.upload = uploadOf(ctx)
	return nil
}

func importChat(ctx context.Context, n *node.Node, in *importInput) (*route.Answer[demes.ImportView], error) {
	how := demes.NewImport{Dates: demes.DateOrder(in.Dates), From: in.From, Share: in.Share, DryRun: in.DryRun, Oversized: in.Oversized, Members: map[string]demes.AccountID{}}
	how.Resumable, how.Name = in.Resumable, in.Name
	for _, pair := range in.Members {
		account, name, _ := strings.Cut(pair, "=")
		id, err := demes.ParseAccountID(account)
		if err != nil || name == "" {
			return nil, problem.BadField("query.member", "must be ACCOUNT=NAME")
		}
		how.Members[name] = id
	}
	defer in.drain()
	return route.Answered(n.Import(ctx, in.ChatID(), how, in.size, in.body))
}

type importsOutput struct {
	Imports []demes.ImportView `json:"imports"`
}

// ImportPath names an import in a path.
type ImportPath struct {
	route.ChatPath
	ID string `path:"id" maxLength:"256" doc:"The id of the import."`
}

type deleteImportInput struct {
	ImportPath
	Here bool `query:"here" doc:"Delete a shared one only from this device."`
}

type importedInput struct {
	ImportPath
	After int `query:"after" minimum:"0" maximum:"1000000000" doc:"Only messages after this number: the next of the page before."`
	Limit int `query:"limit" minimum:"1" maximum:"1000" default:"200"`
}

type importedFileInput struct {
	ImportPath
	RangeHeader
	Number int `path:"number" minimum:"1" doc:"The number of the message."`
}

func readImportedFile(ctx context.Context, n *node.Node, in *importedFileInput) (*huma.StreamResponse, error) {
	file, content, err := n.OpenImportedFile(ctx, in.ChatID(), in.ID, in.Number)
	if err != nil {
		return nil, err
	}
	return serveFile(in.RangeHeader, demes.FileView{ID: in.ID + "-" + strconv.Itoa(in.Number), Name: file.Name, Type: file.Type}, content)
}

type searchImportsInput struct {
	Query string `query:"q" required:"true" maxLength:"1024" doc:"Words, as for search."`
	Chat  string `query:"chat" maxLength:"256" doc:"The id of a chat. Default: all."`
	Limit int    `query:"limit" minimum:"1" maximum:"2000" default:"50"`
}

type importedHitsOutput struct {
	Hits    []demes.ImportedHit `json:"hits"`
	Skipped []demes.Skipped     `json:"skipped,omitempty" doc:"What could not be searched."`
}

func searchImports(ctx context.Context, n *node.Node, in *searchImportsInput) (*route.Answer[importedHitsOutput], error) {
	chat, err := demes.ParseChatID(in.Chat)
	if err != nil && in.Chat != "" {
		return nil, problem.BadField("query.chat", "is not the id of a chat")
	}
	found, err := n.SearchImports(ctx, chat, in.Query, in.Limit)
	return route.Answered(importedHitsOutput{found.Hits, found.Skipped}, err)
}
