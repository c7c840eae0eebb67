package chatroutes

import (
	"bufio"
	"cmp"
	"context"
	"encoding/base64"
	"encoding/json"
	"io"
	"log/slog"
	"net/http"
	"slices"
	"strconv"
	"time"
	_ "time/tzdata" // Windows and browsers have no zone files

	"github.com/danielgtaylor/huma/v2"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/api/route"
	"github.com/demes-chat/demes/internal/feature/export"
	"github.com/demes-chat/demes/internal/feature/export/transcript"
	"github.com/demes-chat/demes/internal/node"
)

func registerExport(r *route.Registry) {
	save := route.Operation("export-chat", http.MethodGet, "/chats/{chat}/export", http.StatusOK,
		"A chat, or a part of it, as one file that proves itself. Check it with demes chat verify")
	save.Responses = map[string]*huma.Response{"200": {Description: "The file, in the chosen format.", Content: map[string]*huma.MediaType{
		"text/html":         route.RawBytes(),
		"application/jsonl": route.RawBytes(),
		"application/zip":   route.RawBytes(),
	}}}
	route.RegisterLong(r, save, exporter{r.Log()}.exportChat)
	verify := route.Operation("verify-export", http.MethodPost, "/exports/verify", http.StatusOK,
		"Check that no message in an export was changed or left out, as demes chat verify does. A file that does not verify is a problem that names the cause")
	verify.RequestBody = &huma.RequestBody{Required: true, Description: "The file, in any format. A ZIP may have up to 128 MiB.", Content: map[string]*huma.MediaType{route.AnyType: route.RawBytes()}}
	verify.BodyReadTimeout = -1 // it is verified while it is read
	route.Add(r, verify, verifyExport)
}

type transcriptInput struct {
	route.ChatPath
	Format string   `query:"format" enum:"html,jsonl,zip,pages" default:"html" doc:"A page for people, JSON Lines, or a ZIP with that page and the chat's files. pages is a ZIP that reads like the chat: by month, with formatting and local times."`
	From   uint64   `query:"from" doc:"The position of the first message."`
	To     uint64   `query:"to" doc:"The position of the last message."`
	Hide   []uint64 `query:"hide" maxItems:"1000" doc:"Positions of messages to black out. Each must be in the export."`
	Signed bool     `query:"signed" doc:"Ask the members who are online to sign that nothing is missing or changed. That takes up to 10 seconds."`

	Zone     string `query:"zone" maxLength:"64" doc:"For pages: an IANA time zone, such as Europe/Berlin. Without it, that of the node."`
	Language string `query:"language" default:"en" doc:"For pages: one of the languages of DeMes, such as de or zh-Hans."`
	Clock    int    `query:"clock" enum:"12,24" default:"24" doc:"For pages: the hours of the clock."`
}

// file is a response that the browser saves as a download.
type file struct {
	Type        string `header:"Content-Type"`
	Disposition string `header:"Content-Disposition"`
	Trailer     string `header:"Trailer" doc:"Names the trailer Demes-Lacks: JSON in base64, with the gaps that verifying the file would list."`
	Body        func(huma.Context)
}

const lacksTrailer = "Demes-Lacks"

// exporter serves chat exports. It logs why one broke off, because the response can no longer report that.
type exporter struct{ log *slog.Logger }

func (e exporter) exportChat(ctx context.Context, n *node.Node, in *transcriptInput) (*file, error) {
	if !slices.Contains(transcript.Languages(), in.Language) {
		return nil, demes.Problem(demes.CodeBadInput, "There is no such language", "Name one like de or zh-Hans.")
	}
	part := transcript.Part{From: in.From, To: in.To, Hide: in.Hide, Signed: in.Signed}
	if in.Format == "zip" {
		return e.exportArchive(ctx, n, in.ChatID(), part)
	}
	if in.Format == "pages" {
		return e.exportPages(ctx, n, in, part)
	}
	m, err := n.Transcript(ctx, in.ChatID(), part)
	if err != nil {
		return nil, err
	}
	mediaType, ending, write := "application/jsonl", ".jsonl", m.WriteJSON
	if in.Format == "html" {
		mediaType, ending, write = "text/html; charset=utf-8", ".html", m.WriteHTML
	}
	if !m.Fits(write) {
		return nil, export.TooMany()
	}
	return download(mediaType, m.Title, ending, e.stream(write, m.Lacks)), nil
}

func download(mediaType, title, ending string, body func(huma.Context)) *file {
	return &file{Type: mediaType, Disposition: route.Disposition("attachment", title+ending, "chat"+ending), Trailer: lacksTrailer, Body: body}
}

func (e exporter) exportArchive(ctx context.Context, n *node.Node, chat demes.ChatID, part transcript.Part) (*file, error) {
	draft, err := n.DraftExport(ctx, chat, part)
	if err != nil {
		return nil, err
	}
	body := e.stream(func(to io.Writer) error { return draft.WriteArchive(ctx, to) }, draft.Lacks)
	return download("application/zip", draft.Title(), ".zip", body), nil
}

func (e exporter) exportPages(ctx context.Context, n *node.Node, in *transcriptInput, part transcript.Part) (*file, error) {
	zone, err := time.LoadLocation(cmp.Or(in.Zone, "Local"))
	if err != nil {
		return nil, demes.Problem(demes.CodeBadInput, "There is no such time zone", "Name one like Europe/Berlin.")
	}
	draft, err := n.DraftExport(ctx, in.ChatID(), part)
	if err != nil {
		return nil, err
	}
	options := transcript.PageOptions{Language: in.Language, Zone: zone, Has12HourClock: in.Clock == 12}
	body := e.stream(func(to io.Writer) error { return draft.WritePages(ctx, to, options) }, draft.Lacks)
	return download("application/zip", draft.Title(), ".zip", body), nil
}

// stream returns a response body that write produces. A trailer then says what it lacks.
func (e exporter) stream(write func(io.Writer) error, lacks func() transcript.Lacks) func(huma.Context) {
	return func(ctx huma.Context) {
		to := bufio.NewWriterSize(ctx.BodyWriter(), 64<<10)
		if err := cmp.Or(write(to), to.Flush()); err != nil {
			e.log.Warn("an export broke off", "err", err)
			panic(http.ErrAbortHandler) // the caller must not take a part of the file for all of it
		}
		report, _ := json.Marshal(lacks()) // strings always encode
		ctx.SetHeader(lacksTrailer, base64.StdEncoding.EncodeToString(report))
	}
}

type verifyInput struct {
	body io.Reader
	size int64 // as declared; 0: unknown
}

// Resolve implements huma.Resolver: the body is not read into memory.
func (in *verifyInput) Resolve(ctx huma.Context) []error {
	in.body = ctx.BodyReader()
	in.size, _ = strconv.ParseInt(ctx.Header("Content-Length"), 10, 64)
	return nil
}

// verifiedExport is what an export proves.
type verifiedExport struct {
	Chat      string    `json:"chat"`
	Title     string    `json:"title" doc:"It is not proven."`
	From      uint64    `json:"from" doc:"The position of the first message."`
	To        uint64    `json:"to" doc:"The position of the last message."`
	Hidden    int       `json:"hidden" doc:"The number of messages that are blacked out or deleted."`
	Unproven  int       `json:"unproven" doc:"The number of entries that had no effect only by what the file says."`
	Unsettled int       `json:"unsettled,omitempty" doc:"The number of messages that the file says it leaves out, because they had no place in the order yet."`
	Gaps      []string  `json:"gaps,omitempty" doc:"What the file says that it lacks or cannot prove, in English: messages, files, changes and signatures. It is not proven."`
	Signers   []signer  `json:"signers" doc:"The members who have signed all of it, except what not_proven counts."`
	Witnesses []witness `json:"witnesses" doc:"The authors who have signed the order up to a message, by writing after it."`

	NotProven transcript.NotProven `json:"not_proven,omitzero" doc:"What the file shows without proof. Anybody can have changed that."`
}

type signer struct {
	Name    string    `json:"name" doc:"It is not proven."`
	Account string    `json:"account" doc:"Empty if the file does not prove it."`
	At      time.Time `json:"at"`
	Changes bool      `json:"changes" doc:"Whether the lines about members and settings are signed too."`
}

type witness struct {
	Name     string `json:"name" doc:"It is not proven."`
	Account  string `json:"account" doc:"Empty if the file does not prove it."`
	Position uint64 `json:"position"`
}

func verifyExport(_ context.Context, in *verifyInput) (*route.Answer[verifiedExport], error) {
	m, err := transcript.VerifyStream(in.body, in.size)
	if err != nil {
		return nil, transcript.Problem(err)
	}
	out := verifiedExport{Chat: m.Chat, Title: m.Title, Unproven: m.Unproven(), Unsettled: m.Unsettled.Messages, Gaps: m.Gaps(), Signers: []signer{}, Witnesses: []witness{}}
	out.NotProven = m.NotProven()
	out.From, out.To, out.Hidden = m.Range()
	for _, one := range m.Signers {
		out.Signers = append(out.Signers, signer(one))
	}
	for _, one := range m.Witnesses() {
		out.Witnesses = append(out.Witnesses, witness(one))
	}
	return route.Answered(out, nil)
}
