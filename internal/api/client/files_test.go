package client

import (
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"testing/iotest"

	"github.com/demes-chat/demes"
)

func TestAFileThatChangesIsNotBlamedOnTheNode(t *testing.T) {
	node := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		got, _ := io.ReadAll(r.Body)
		_, _ = fmt.Fprintf(w, `{"name":%q}`, got)
	}))
	defer node.Close()
	c := &Client{Port: node.Listener.Addr().(*net.TCPAddr).Port}
	if got, err := c.Upload(t.Context(), demes.NewFile{}, 4, strings.NewReader("grown")); err != nil || got.Name != "grow" {
		t.Errorf("of a file that has grown, %q arrives: %v", got.Name, err)
	}
	for want, file := range map[string]io.Reader{"shorter": strings.NewReader("cut"), "bad disk": iotest.ErrReader(errors.New("bad disk"))} {
		if _, err := c.Upload(t.Context(), demes.NewFile{}, 4, file); !strings.Contains(fmt.Sprint(err), want) || !errors.Is(err, &demes.Error{Code: demes.CodeBadInput}) {
			t.Errorf("got %v, want bad input with %q", err, want)
		}
	}
}
