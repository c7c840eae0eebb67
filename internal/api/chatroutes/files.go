package chatroutes

import (
	"context"
	"encoding/base64"
	"io"
	"net/http"
	"strconv"
	"strings"
	"time"

	"github.com/danielgtaylor/huma/v2"
	"github.com/danielgtaylor/huma/v2/adapters/humago"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/api/problem"
	"github.com/demes-chat/demes/internal/api/route"
	"github.com/demes-chat/demes/internal/files/chunks"
	"github.com/demes-chat/demes/internal/node"
	"github.com/demes-chat/demes/internal/text/filename"
	"github.com/demes-chat/demes/internal/wire"
)

func registerFiles(r *route.Registry) {
	send := route.Operation("send-file", http.MethodPost, "/chats/{chat}/files", http.StatusAccepted, "Send a file of up to 2 GB. When the call returns, it is stored on this device")
	upload := route.Operation("upload-file", http.MethodPost, "/uploads", http.StatusCreated,
		"Store a file for a message that send-message sends. So several files can be in one message. What is not sent is deleted at the next start")
	for _, operation := range []*huma.Operation{&send, &upload} {
		operation.RequestBody = &huma.RequestBody{Required: true, Description: "The bytes of the file.", Content: map[string]*huma.MediaType{"application/octet-stream": route.RawBytes()}}
		operation.BodyReadTimeout = -1 // a large file takes minutes
	}
	route.RegisterLong(r, send, sendFile)
	route.RegisterLong(r, upload, uploadFile)
	route.Register(r, route.Operation("list-files", http.MethodGet, "/chats/{chat}/files", http.StatusOK, "The files of a chat, the newest first"), listFiles)
	route.Register(r, route.Operation("gallery", http.MethodGet, "/chats/{chat}/gallery", http.StatusOK, "A page of a chat's media, voice messages, files or links, the newest first"), gallery)
	read := route.Operation("read-file", http.MethodGet, "/chats/{chat}/files/{file}", http.StatusOK,
		"The bytes of a file. They are fetched from members while you read, if they are not on this device yet. Range is supported")
	read.Responses = map[string]*huma.Response{"200": {Description: "The bytes of the file.", Content: map[string]*huma.MediaType{"application/octet-stream": route.RawBytes()}}}
	route.RegisterLong(r, read, readFile)
}

// UploadInput is a file with what its sender says about it.
type UploadInput struct {
	Name    string `query:"name" required:"true" doc:"The name of the file, without a path."`
	Type    string `query:"type" doc:"Its media type. If the content shows another one, the file gets that."`
	Width   uint32 `query:"width" doc:"Of a picture or film, in pixels."`
	Height  uint32 `query:"height" doc:"Of a picture or film, in pixels."`
	Preview string `header:"Demes-Preview" doc:"A small picture in base64. It is part of the message: all previews have up to 16 KiB with the caption. Proxies refuse long headers: use preview_size there."`

	PreviewSize int64 `query:"preview_size" minimum:"0" maximum:"16384" doc:"The body begins with a preview of so many bytes, and the file follows it. Instead of Demes-Preview."`

	DurationMs uint32 `query:"duration_ms" maximum:"86400000" doc:"The length of a sound or film."`
	Voice      bool   `query:"voice" doc:"The sound is a voice message. Its type must begin with audio/."`
	Waveform   string `query:"waveform" maxLength:"88" doc:"The loudness of a sound in up to 64 equal steps: a byte each, from 0 to 255, in base64."`

	RemovePlace bool `query:"remove_place" default:"true" doc:"Remove from a photo or video all metadata that could tell where it was taken. The file in the answer then has a place: removed, or none (unchanged: it has no such metadata, or is neither picture nor video). One that is damaged or of an unknown format is refused with place-unsure. With false, the exact bytes are stored."`

	upload
}

// Resolve implements huma.Resolver: the body is not read into memory.
func (in *UploadInput) Resolve(ctx huma.Context) []error {
	in.upload = uploadOf(ctx)
	return nil
}

// upload is a large body of a request.
type upload struct {
	body        io.Reader
	size        int64 // -1: unknown
	fromBrowser bool
}

func uploadOf(ctx huma.Context) upload {
	body, size := bodyOf(ctx)
	return upload{body, size, ctx.Header("Origin") != ""}
}

// drain discards what a refusal has left unread. A browser reads no answer before it has sent everything, and
// would report a lost connection instead of the reason.
func (u upload) drain() {
	if u.fromBrowser {
		_, _ = io.Copy(io.Discard, u.body) // a browser that is gone needs no answer
	}
}

// bodyOf returns the body of a request, and its size; -1 if that is not known.
func bodyOf(ctx huma.Context) (io.Reader, int64) {
	size, err := strconv.ParseInt(ctx.Header("Content-Length"), 10, 64)
	if err != nil {
		size = -1
	}
	return ctx.BodyReader(), size
}

// preview takes the preview from the header, or off the body.
func (in *UploadInput) preview() ([]byte, error) {
	if in.PreviewSize == 0 {
		preview, err := base64.StdEncoding.DecodeString(in.Preview)
		if err != nil {
			return nil, problem.BadField("header.Demes-Preview", "must be base64")
		}
		return preview, nil
	}
	if in.Preview != "" {
		return nil, problem.BadField("query.preview_size", "cannot be used together with the header Demes-Preview")
	}
	preview := make([]byte, in.PreviewSize)
	if _, err := io.ReadFull(in.body, preview); err != nil {
		return nil, problem.BadField("query.preview_size", "is larger than the body")
	}
	if in.size >= 0 {
		in.size -= in.PreviewSize
	}
	return preview, nil
}

// file returns the file's metadata for the message. Afterwards, the body holds only the file's content.
func (in *UploadInput) file() (demes.NewFile, error) {
	preview, err := in.preview()
	if err != nil {
		return demes.NewFile{}, err
	}
	waveform, err := base64.StdEncoding.DecodeString(in.Waveform)
	if err != nil {
		return demes.NewFile{}, problem.BadField("query.waveform", "must be base64")
	}
	return demes.NewFile{
		Name: filename.Line(in.Name, demes.MaxFileName), Type: fileType(in.Type), Preview: preview, Width: in.Width, Height: in.Height,
		DurationMs: in.DurationMs, Voice: in.Voice, Waveform: waveform, Original: !in.RemovePlace,
	}, nil
}

func uploadFile(ctx context.Context, n *node.Node, in *UploadInput) (*route.Answer[demes.FileView], error) {
	defer in.drain()
	file, err := in.file()
	if err != nil {
		return nil, err
	}
	stored, err := n.Upload(ctx, file, in.size, in.body)
	return route.Answered(stored, err)
}

type sendFileInput struct {
	route.ChatPath
	UploadInput
	Text    string `query:"text" doc:"A caption."`
	ReplyTo string `query:"reply_to" maxLength:"256" doc:"The id of the message that this one replies to."`
	Key     string `header:"Idempotency-Key" minLength:"16" maxLength:"128" pattern:"^[!-~]+$" doc:"Calls with the same key send only one message, and all return it."`
}

func sendFile(ctx context.Context, n *node.Node, in *sendFileInput) (*route.Answer[demes.MessageView], error) {
	defer in.drain()
	file, err := in.file()
	if err != nil {
		return nil, err
	}
	file.Caption = in.Text
	if len(in.Text) > demes.MaxText { // before the file is read
		return nil, messageText(in.Text)
	}
	if file.ReplyTo, err = optionalMessage("query.reply_to", in.ReplyTo); err != nil {
		return nil, err
	}
	message, err := n.SendFile(ctx, in.ChatID(), file, in.size, in.body, in.Key)
	return route.Answered(route.WholeMessage(message), err)
}

// fileType drops the parameters of a media type.
func fileType(text string) string {
	media, _, _ := strings.Cut(strings.ToLower(text), ";")
	media = strings.TrimSpace(media)
	if !wire.ValidFileType(media) {
		return route.AnyType
	}
	return media
}

type filesOutput struct {
	Files   []demes.SentFile `json:"files"`
	Members int              `json:"members" doc:"The number of members' devices: a file can have so many copies."`
}

func listFiles(ctx context.Context, n *node.Node, in *route.ChatPath) (*route.Answer[filesOutput], error) {
	chat, err := n.Chat(ctx, in.ChatID())
	if err != nil {
		return nil, err
	}
	files, err := n.Files(ctx, in.ChatID())
	members := 0
	for _, m := range chat.Members {
		if !m.Keeper {
			members++
		}
	}
	return route.Answered(filesOutput{route.List(files), members}, err)
}

type readFileInput struct {
	route.ChatPath
	RangeHeader
	File string `path:"file" doc:"The id of the file."`
}

func readFile(ctx context.Context, n *node.Node, in *readFileInput) (*huma.StreamResponse, error) {
	file, err := demes.ParseHash(in.File)
	if err != nil {
		return nil, demes.Problem(demes.CodeUnknownFile, "There is no such file in this chat", "List the files with GET "+route.BasePath+"/chats/{chat}/files.")
	}
	view, content, err := n.OpenFile(ctx, in.ChatID(), file)
	if err != nil {
		return nil, err
	}
	return serveFile(in.RangeHeader, view, content)
}

// RangeHeader says which bytes of a file are wanted.
type RangeHeader struct {
	Range string `header:"Range" doc:"As in HTTP. If an answer breaks off, ask for the rest: it comes, or the error says why not."`
}

// serveFile answers with a file, and closes it. It waits for the first wanted byte before it writes the status,
// because no error can be reported afterwards.
func serveFile(wanted RangeHeader, view demes.FileView, content io.ReadSeekCloser) (*huma.StreamResponse, error) {
	digits, _, _ := strings.Cut(strings.TrimPrefix(wanted.Range, "bytes="), "-")
	first, _ := strconv.ParseInt(digits, 10, 64) // 0 without a range; ServeContent refuses a wrong one
	_, err := content.Seek(first, io.SeekStart)
	if err == nil {
		_, err = content.Read(make([]byte, 1))
	}
	if err != nil && err != io.EOF {
		_ = content.Close()
		return nil, err
	}
	return &huma.StreamResponse{Body: func(ctx huma.Context) {
		defer content.Close()
		request, w := humago.Unwrap(ctx)
		describeFile(w.Header(), view)
		http.ServeContent(chunkWriter{w}, request, "", time.Time{}, content)
	}}, nil
}

// chunkWriter writes a chunk of a file at a time, decrypted in the buffer that is written. The
// standard library would take eight times as many calls of the system.
type chunkWriter struct{ http.ResponseWriter }

// ReadFrom implements io.ReaderFrom, for http.ServeContent.
func (w chunkWriter) ReadFrom(from io.Reader) (int64, error) {
	return io.CopyBuffer(struct{ io.Writer }{w.ResponseWriter}, from, make([]byte, chunks.SealedSize))
}

// playedTypes are the media types that a browser may play. None can run a script. All other
// files but pictures can only be saved.
var playedTypes = map[string]bool{
	"video/mp4": true, "video/quicktime": true, "video/webm": true,
	"audio/flac": true, "audio/mpeg": true, "audio/mp4": true, "audio/ogg": true, "audio/webm": true, "audio/wav": true,
}

// describeFile sets what a browser may do with a file. Its sender may be hostile.
func describeFile(h http.Header, file demes.FileView) {
	media, how := route.AnyType, "attachment"
	if file.IsPicture() || playedTypes[file.Type] {
		media, how = file.Type, "inline"
	}
	h.Set("Content-Type", media)
	h.Set("Content-Disposition", route.Disposition(how, file.Name, route.InASCII(file.Name)))
	h.Set("Content-Security-Policy", "default-src 'none'; sandbox")
	h.Set("ETag", `"`+file.ID+`"`) // a file never changes
}

type galleryInput struct {
	route.ChatPath
	Kind   string `query:"kind" enum:"media,voice,files,links" default:"media" doc:"Pictures and videos, voice messages, all other files, or web addresses."`
	Before uint64 `query:"before" doc:"Only messages before this position: the next of the page before."`
	Limit  int    `query:"limit" minimum:"1" maximum:"200" default:"50" doc:"The number of settled messages. A message can have several items, and the first page also has those that are not settled."`

	Imported bool `query:"imported" doc:"Go on with imported messages after the chat's own. next is then no position."`
}

func gallery(ctx context.Context, n *node.Node, in *galleryInput) (*route.Answer[demes.GalleryPage], error) {
	read := n.Gallery
	if in.Imported {
		read = n.GalleryWithImports
	}
	page, err := read(ctx, in.ChatID(), demes.GalleryKind(in.Kind), in.Before, in.Limit)
	return route.Answered(page, err)
}
