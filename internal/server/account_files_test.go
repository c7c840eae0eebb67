package server

import (
	"bytes"
	"errors"
	"net/http"
	"net/http/httptest"
	"testing"
	"testing/synctest"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/feature/accountfile"
	"github.com/demes-chat/demes/internal/profile"
	"github.com/demes-chat/demes/internal/wire"
)

func TestLookUpsOfAccountFilesAreRateLimited(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := &Server{}
		s.SetAccountFiles(func(string) ([]byte, error) { return nil, nil })
		status := func(address string) int {
			request, response := httptest.NewRequest(http.MethodGet, "/", nil), httptest.NewRecorder()
			request.RemoteAddr = address
			s.accountFiles.ServeHTTP(response, request)
			return response.Code
		}
		for range lookupBurst {
			if got := status("[2001:db8::1]:1"); got != http.StatusNotFound {
				t.Fatalf("a look-up gets %d", got)
			}
		}
		if same, other := status("[2001:db8::2]:2"), status("192.0.2.1:1"); same != http.StatusTooManyRequests || other != http.StatusNotFound {
			t.Errorf("then the same network gets %d, and another %d", same, other)
		}
		time.Sleep(lookupInterval)
		if got := status("[2001:db8::1]:1"); got != http.StatusNotFound {
			t.Errorf("after the pause it gets %d", got)
		}
	})
}

func TestAnAccountFileHasALimitAndOneOwner(t *testing.T) {
	shelf, err := accountfile.OpenShelf(profile.Draft{}, func() demes.Now { return demes.Now{} })
	if err != nil {
		t.Fatal(err)
	}
	locator := demes.Sum([]byte("here"))
	store := func(account byte, size int) wire.JoinAnswer_State {
		return shelf.Handle(demes.AccountID{account}, false, &wire.AccountFileAsk{Locator: locator[:], Sealed: bytes.Repeat([]byte{account}, size)}).GetState()
	}
	if large, fitting, foreign := store(1, wire.MaxAccountFile+1), store(1, wire.MaxAccountFile), store(2, 1); large != wire.JoinAnswer_REFUSED || fitting != wire.JoinAnswer_WELCOME || foreign != wire.JoinAnswer_REFUSED {
		t.Errorf("too large: %v; at the limit: %v; at another's address: %v", large, fitting, foreign)
	}
	if file, err := shelf.Lookup("here"); err != nil || len(file) != wire.MaxAccountFile || file[0] != 1 {
		t.Errorf("the look-up gives %d bytes, and %v", len(file), err)
	}
}

// answering is a host that gives one answer to everything.
type answering struct {
	status    int
	mediaType string
	asked     *string
}

func (a answering) RoundTrip(r *http.Request) (*http.Response, error) {
	*a.asked = r.URL.Scheme + "://" + r.URL.Host
	w := httptest.NewRecorder()
	w.Header().Set("Content-Type", a.mediaType)
	w.WriteHeader(a.status)
	_, _ = w.WriteString("not a sealed file, but long enough to be one")
	return w.Result(), nil
}

func TestALookUpTakesAnAddressAsTypedAndNamesWhatIsWrong(t *testing.T) {
	const origin = "https://chat.example.org"
	for _, c := range []struct {
		address, asked string
		status         int
		mediaType      string
		want           demes.Code
	}{
		{" Chat.Example.org.\n", origin, 404, "text/plain", demes.CodeNoAccountFile},
		{"<https://chat.example.org/#join=abc>", origin, 200, "text/html", demes.CodeNoAccountFile},
		{"http://chat.example.org/", origin, 200, accountfile.MediaType, demes.CodeNoAccountFile},
		{"http://localhost:7480", "http://localhost:7480", 429, "text/plain", demes.CodeTooMany},
		{"chat.example.org", origin, 502, "text/html", demes.CodeUnreachable},
		{"ana@chat.example.org", "", 404, "", demes.CodeBadInput},
		{"my server", "", 404, "", demes.CodeBadInput},
	} {
		asked := ""
		_, err := accountfile.Fetch(t.Context(), &http.Client{Transport: answering{c.status, c.mediaType, &asked}}, c.address, make([]byte, 32))
		if asked != c.asked || !errors.Is(err, &demes.Error{Code: c.want}) {
			t.Errorf("%q asks %q, and gives %v; want %q and %s", c.address, asked, err, c.asked, c.want)
		}
	}
}
