package api

import (
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"testing/synctest"
)

// TestARefusedUploadOfABrowserIsReadToItsEnd because a browser would report a lost connection instead of the refusal.
func TestARefusedUploadOfABrowserIsReadToItsEnd(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s, _ := newTestServer(t)
		chat := "chats/" + started(t, s)
		for _, path := range []string{"uploads?name=a", chat + "/files?name=a", chat + "/imports"} {
			for _, fromBrowser := range []bool{true, false} {
				header := map[string]string{"Content-Type": "application/octet-stream", "Content-Length": "900000000000"}
				if fromBrowser {
					header["Origin"] = "http://" + testHost
				}
				request, body, answer := ask{method: http.MethodPost, path: path, header: header}.request(), strings.NewReader("too large"), httptest.NewRecorder()
				request.Body = io.NopCloser(body)
				s.ServeHTTP(answer, request)
				if !strings.Contains(answer.Body.String(), "too large") || (body.Len() == 0) != fromBrowser {
					t.Errorf("%s, from a browser: %t; %d bytes are unread, and the answer is %s", path, fromBrowser, body.Len(), answer.Body)
				}
			}
		}
	})
}
