package nostr

import (
	"io"
	"log"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/demes-chat/demes/internal/nostr/relaytest"
)

var addresses = []struct {
	typed, want string
	cause       error // without Local
}{
	{"wss://relay.example.com", "wss://relay.example.com", nil},
	{" Relay.Example.COM./ \n", "wss://relay.example.com", nil},
	{"<HTTPS://relay.example.com:443/#top>", "wss://relay.example.com", nil},
	{"\u200brelay.example.com:0444/Inbox//", "wss://relay.example.com:444/Inbox", nil},
	{"bücher.example", "wss://xn--bcher-kva.example", nil},
	{"[2600:0::1]", "wss://[2600::1]", nil},
	{"http://relay.example.com:80", "ws://relay.example.com", errNoTLS},
	{"localhost:7777", "wss://localhost:7777", errPrivate},
	{"nas", "wss://nas", errPrivate},
	{"nas.local", "wss://nas.local", errPrivate},
	{"[::ffff:192.168.1.2]", "wss://192.168.1.2", errPrivate},
	{"１２７.0.0.1", "", errNoAddress},
	{"0x7f.1", "", errNoAddress},
	{"[fe80::1%25eth0]", "", errNoAddress},
	{"", "", errNoAddress},
	{"\xff.example", "", errNoAddress},
	{"two words.example", "", errNoAddress},
	{"ftp://relay.example.com", "", errNoAddress},
	{"relay.example.com:70000", "", errNoAddress},
	{"ann:secret@relay.example.com", "", errUserInfo},
	{"relay.example.com?token=1", "", errQuery},
	{"relay.example.com/" + strings.Repeat("a", maxAddress), "", errLong},
}

func TestAddressesAreCleaned(t *testing.T) {
	strict, local := New(Config{}), New(Config{Local: true})
	for _, c := range addresses {
		if got, err := strict.NormalizeURL(c.typed); err != c.cause || err == nil && got != c.want {
			t.Errorf("%q: got %q, %v; want %q, %v", c.typed, got, err, c.want, c.cause)
		}
		if got, _ := local.NormalizeURL(c.typed); got != c.want {
			t.Errorf("%q with Local: got %q, want %q", c.typed, got, c.want)
		}
	}
}

func FuzzCleanAddressesStayAsTheyAre(f *testing.F) {
	for _, c := range addresses {
		f.Add(c.typed)
	}
	c := New(Config{Local: true})
	f.Fuzz(func(t *testing.T, typed string) {
		if once, err := c.NormalizeURL(typed); err == nil {
			if twice, err := c.NormalizeURL(once); twice != once {
				t.Errorf("%q became %q, and then %q, %v", typed, once, twice, err)
			}
		}
	})
}

func TestSuggestedRelaysAreCleanAndHaveASource(t *testing.T) {
	if len(Suggested()) == 0 {
		t.Fatal("no relay is suggested")
	}
	for _, url := range Suggested() {
		if clean, err := New(Config{}).NormalizeURL(url); clean != url {
			t.Errorf("%s: Clean says %q, %v", url, clean, err)
		}
		_, entry, _ := strings.Cut(suggested, "\n"+url+"\n")
		entry, _, _ = strings.Cut(entry, "\n\n")
		if !strings.Contains(entry, "source: https://") {
			t.Errorf("%s has no source", url)
		}
	}
}

func TestWithoutLocalThisComputerIsNotContacted(t *testing.T) {
	relay, c := relaytest.Listen(t), New(Config{LoopbackOnly: true})
	defer c.Close()
	secure := strings.Replace(relay.URL, "ws:", "wss:", 1)
	wantStates(t, c.Open([]string{relay.URL, secure}, []Secret{secret}, nil), Refused, Refused)

	// This is what a public name meets that turns out to mean this computer.
	_, err := c.http.Get(strings.Replace(relay.URL, "ws:", "http:", 1))
	if err == nil || classifyError(err).state != Refused || relay.Stats().Dials > 0 {
		t.Errorf("the dialler says %v", err)
	}
}

func TestARelayNeedsAValidCertificate(t *testing.T) {
	server := httptest.NewUnstartedServer(relaytest.NewNetwork().Add("wss://unused.example"))
	server.Config.ErrorLog = log.New(io.Discard, "", 0)
	server.StartTLS()
	defer server.Close()
	if got := localClient(t).Check(t.Context(), server.URL); got.State != Unreachable || !strings.Contains(got.Detail.String(), "certificate") {
		t.Errorf("with an unknown certificate: got %v", got)
	}
	c := localClient(t)
	c.http.Transport.(*http.Transport).TLSClientConfig = server.Client().Transport.(*http.Transport).TLSClientConfig
	if got := c.Check(t.Context(), server.URL); got.State != Ready {
		t.Errorf("with a trusted certificate: got %v", got)
	}
}
