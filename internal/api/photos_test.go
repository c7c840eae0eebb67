package api

import (
	"bytes"
	"encoding/json"
	"image"
	"image/png"
	"math/rand/v2"
	"net/http"
	"strings"
	"testing"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/longtest"
)

func TestPhotosWithoutAPreviewGetOneThatFillsTheirMessage(t *testing.T) {
	longtest.OrRace(t)
	s, _ := newTestServer(t)
	chat := started(t, s)
	noise := image.NewGray(image.Rect(0, 0, 240, 180))
	_, _ = rand.NewChaCha8([32]byte{}).Read(noise.Pix)
	var photo bytes.Buffer
	if err := png.Encode(&photo, noise); err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct{ photos, caption int }{{1, 0}, {2, 6000}} {
		var ids []string
		for range c.photos {
			var stored demes.FileView
			want(t, s, 201, ask{method: http.MethodPost, path: "uploads?name=snow.png", body: photo.String()}, &stored)
			ids = append(ids, stored.ID)
		}
		body, _ := json.Marshal(map[string]any{"files": ids, "text": strings.Repeat("a", c.caption)})
		var sent demes.MessageView
		want(t, s, 202, ask{method: http.MethodPost, path: "chats/" + chat + "/messages", body: string(body)}, &sent)
		share := (demes.MaxText - c.caption) / c.photos
		for _, f := range sent.Files {
			if len(f.Preview) < share*3/4 || f.Width != 240 || f.Height != 180 {
				t.Errorf("%+v: a photo of %d by %d pixels has a preview of %d bytes, want about %d", c, f.Width, f.Height, len(f.Preview), share)
			}
		}

		message := "chats/" + chat + "/messages/" + sent.ID
		body, _ = json.Marshal(map[string]string{"text": strings.Repeat("b", 9000)})
		want(t, s, 202, ask{method: http.MethodPatch, path: message, body: string(body)}, nil)
		var edited demes.MessageView
		want(t, s, 200, ask{path: message}, &edited)
		if len(edited.Files) != c.photos {
			t.Errorf("%+v: with a longer caption, the message has %d photos", c, len(edited.Files))
		}
	}
}
