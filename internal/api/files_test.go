package api

import (
	"encoding/json"
	"net/http"
	"net/url"
	"testing"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/api/route"
)

// sendTo sends a file through the API and returns its id.
func sendTo(t *testing.T, s *Server, chat, query, content string) string {
	t.Helper()
	var sent demes.MessageView
	want(t, s, 202, ask{method: http.MethodPost, path: "chats/" + chat + "/files?" + query, body: content}, &sent)
	return sent.Files[0].ID
}

// TestAHostileFileRunsNothing asks for files as a page would: only harmless types are shown.
func TestAHostileFileRunsNothing(t *testing.T) {
	s, _ := newTestServer(t)
	chat := started(t, s)
	for _, c := range []struct{ query, content, media, how string }{
		{"name=duck.png&type=image/png", "png", "image/png", `inline; filename=duck.png`},
		{"name=duck.svg&type=image/svg%2Bxml", "<svg onload=alert(1)>", route.AnyType, `attachment; filename=duck.svg`},
		{"name=x.html&type=text/html", "<script>", route.AnyType, `attachment; filename=x.html`},
		{"name=x.png&type=image/png%3Bx", "semicolon", "image/png", `inline; filename=x.png`},
		{"name=..%2F..%2F.bashrc&type=", "path", route.AnyType, `attachment; filename=bashrc`},
		{"name=a%0D%0ASet-Cookie:x&type=text/html%0D%0Ax", "break", route.AnyType, `attachment; filename=a__Set-Cookie_x`},
		{"name=Caf%C3%A9+%E8%AD%B0%3F.pdf", "script", route.AnyType, `attachment; filename="Cafe __.pdf"; filename*=utf-8''Caf%C3%A9%20%E8%AD%B0_.pdf`},
	} {
		file := sendTo(t, s, chat, c.query+"&remove_place=false", c.content)
		got := ask{path: "chats/" + chat + "/files/" + file}.to(s)
		h := got.Header()
		if got.Code != http.StatusOK || got.Body.String() != c.content {
			t.Errorf("%s: %d %q", c.query, got.Code, got.Body)
		}
		if h.Get("Content-Type") != c.media || h.Get("Content-Disposition") != c.how ||
			h.Get("Content-Security-Policy") != "default-src 'none'; sandbox" || h.Get("X-Content-Type-Options") != "nosniff" {
			t.Errorf("%s: %v", c.query, h)
		}
	}
}

func TestAPreviewComesInTheBodyOrInAHeader(t *testing.T) {
	s, _ := newTestServer(t)
	chat := started(t, s)
	header := map[string]string{"Demes-Preview": "c21hbGw="}
	for _, a := range []ask{{path: "&preview_size=5", body: "smallthe duck"}, {header: header, body: "the duck"}} {
		var sent demes.MessageView
		a.method, a.path = http.MethodPost, "chats/"+chat+"/files?name=duck.png"+a.path
		want(t, s, 202, a, &sent)
		if got := (ask{path: "chats/" + chat + "/files/" + sent.Files[0].ID}).to(s).Body.String(); got != "the duck" || string(sent.Files[0].Preview) != "small" {
			t.Errorf("%s: the file is %q, its preview %q", a, got, sent.Files[0].Preview)
		}
	}
	for _, a := range []ask{{path: "5", body: "tiny"}, {path: "5", header: header, body: "smallthe duck"}, {path: "-1", body: "duck"}, {path: "99999999999", body: "duck"}} {
		a.method, a.path = http.MethodPost, "uploads?name=duck.png&preview_size="+a.path
		want(t, s, 400, a, nil)
	}
}

func TestAFileCanBeAReply(t *testing.T) {
	s, _ := newTestServer(t)
	chat := started(t, s)
	var asked demes.MessageView
	want(t, s, 202, ask{method: http.MethodPost, path: "chats/" + chat + "/messages", body: `{"text":"where is the map?"}`}, &asked)
	path := "chats/" + chat + "/files?name=map.png&reply_to="
	w := ask{method: http.MethodPost, path: path + url.QueryEscape(asked.ID), body: "png"}.to(s)
	var sent demes.MessageView
	if err := json.Unmarshal(w.Body.Bytes(), &sent); err != nil || sent.ReplyTo != asked.ID {
		t.Errorf("the file replies to %q, not to %q: %d %s", sent.ReplyTo, asked.ID, w.Code, w.Body)
	}
	if w := (ask{method: http.MethodPost, path: path + "nothing", body: "png"}).to(s); w.Code != http.StatusUnprocessableEntity && w.Code != http.StatusBadRequest {
		t.Errorf("a reply to no message: %d %s", w.Code, w.Body)
	}
}

func TestSeveralFilesAreOneMessage(t *testing.T) {
	s, _ := newTestServer(t)
	chat := started(t, s)
	var ids []string
	for _, name := range []string{"lake.png", "duck.png"} {
		var file demes.FileView
		want(t, s, 201, ask{method: http.MethodPost, path: "uploads?type=image/png&name=" + name, body: name}, &file)
		ids = append(ids, file.ID)
	}
	send := func(text string, files ...string) ask {
		body, _ := json.Marshal(map[string]any{"text": text, "files": files})
		return ask{method: http.MethodPost, path: "chats/" + chat + "/messages", body: string(body)}
	}
	var sent demes.MessageView
	want(t, s, 202, send("", ids...), &sent)
	if len(sent.Files) != 2 || sent.Files[1].Name != "duck.png" {
		t.Errorf("the message has the files %+v", sent.Files)
	}
	var listed filesOutput
	want(t, s, 200, ask{path: "chats/" + chat + "/files"}, &listed)
	if len(listed.Files) != 2 || listed.Files[0].Message != sent.ID || listed.Members != 1 {
		t.Errorf("the chat has the files %+v", listed)
	}
	refused(t, s, 404, demes.CodeUnknownFile, send("", demes.Hash{9}.String()))
	refused(t, s, 400, demes.CodeBadInput, send("", "../duck.png"))
	refused(t, s, 400, demes.CodeBadInput, send("", make([]string, demes.MaxFiles+1)...))
	refused(t, s, 400, demes.CodeTextEmpty, send(""))
}

func TestAPartOfAFileIsRead(t *testing.T) {
	s, _ := newTestServer(t)
	chat := started(t, s)
	file := sendTo(t, s, chat, "name=a", "0123456789")
	w := ask{path: "chats/" + chat + "/files/" + file, header: map[string]string{"Range": "bytes=7-"}}.to(s)
	if w.Code != http.StatusPartialContent || w.Body.String() != "789" {
		t.Errorf("%d %q", w.Code, w.Body)
	}
}

func TestTheSpaceForFilesIsShownAndLimited(t *testing.T) {
	s, _ := newTestServer(t)
	sendTo(t, s, started(t, s), "name=a", "0123456789")
	var storage demes.StorageView
	want(t, s, 200, ask{path: "storage"}, &storage)
	if storage.Used < 10 {
		t.Errorf("with a file of 10 bytes: %+v", storage)
	}
	want(t, s, 200, ask{method: "PATCH", path: "storage", body: `{"limit":5000000}`}, &storage)
	if storage.Limit != 5_000_000 {
		t.Errorf("with a limit: %+v", storage)
	}
}

func TestAFileHasTheTypeOfItsContent(t *testing.T) {
	s, _ := newTestServer(t)
	const film = "\x1a\x45\xdf\xa3\x01\x42\x82\x84webm V_VP8 A_OPUS"
	for _, c := range []struct {
		query, content, media string
		gallery               demes.GalleryKind
	}{
		{"name=IMG_1&remove_place=false", "\x00\x00\x00\x0cftypheic", "image/heic", demes.GalleryMedia},
		{"name=a.webm&type=audio/webm&remove_place=false", film, "video/webm", demes.GalleryMedia},
		{"name=a.webm&type=audio/webm&voice=true&remove_place=false", film, "audio/webm", demes.GalleryVoice},
		{"name=a.ts&type=video/mp2t", "export {}\n", "text/plain", demes.GalleryFiles},
	} {
		var file demes.FileView
		want(t, s, 201, ask{method: http.MethodPost, path: "uploads?" + c.query, body: c.content}, &file)
		if file.Type != c.media || file.Gallery() != c.gallery {
			t.Errorf("%s: it is %s among the %s, want %s among the %s", c.query, file.Type, file.Gallery(), c.media, c.gallery)
		}
	}
}

func TestOnlyACaptionCanBeEditedToNothing(t *testing.T) {
	s, _ := newTestServer(t)
	chat := "chats/" + started(t, s)
	var file, text demes.MessageView
	want(t, s, 202, ask{method: http.MethodPost, path: chat + "/files?name=a&text=duck", body: "a"}, &file)
	want(t, s, 202, ask{method: http.MethodPost, path: chat + "/messages", body: `{"text":"duck"}`}, &text)
	empty := func(m demes.MessageView) ask {
		return ask{method: http.MethodPatch, path: chat + "/messages/" + m.ID, body: `{"text":""}`}
	}
	refused(t, s, 400, demes.CodeTextEmpty, empty(text))
	want(t, s, 202, empty(file), nil)
	want(t, s, 200, ask{path: empty(file).path}, &file)
	if file.Text != "" {
		t.Errorf("the caption is %q", file.Text)
	}
}
