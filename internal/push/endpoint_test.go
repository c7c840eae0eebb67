package push

import (
	"errors"
	"io"
	"log"
	"net"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/push/pushtest"
)

// onLoopback is a push service of the test's own, with TLS, and one subscription.
type onLoopback struct {
	*httptest.Server
	browser     *pushtest.Browser
	by          *signer
	connections atomic.Int32
}

func listen(t *testing.T) *onLoopback {
	key, _ := newKey()
	by, err := newSigner(key)
	if err != nil {
		t.Fatal(err)
	}
	service := &pushtest.Service{T: t}
	l := &onLoopback{Server: httptest.NewUnstartedServer(service), by: by}
	l.Config.ErrorLog = log.New(io.Discard, "", 0)
	l.Config.ConnState = func(_ net.Conn, state http.ConnState) {
		if state == http.StateNew {
			l.connections.Add(1)
		}
	}
	service.Origin = "https://" + l.Listener.Addr().String()
	l.StartTLS()
	t.Cleanup(l.Close)
	l.browser = service.Subscribe(by.public)
	return l
}

// post pushes with the client of some options, which trusts the service's certificate.
func (l *onLoopback) post(t *testing.T, o Options, endpoint string) pushResult {
	client := o.newClient()
	defer client.CloseIdleConnections()
	client.Transport.(*http.Transport).TLSClientConfig = l.Client().Transport.(*http.Transport).TLSClientConfig.Clone()
	to := subscriptionOf(l.browser)
	to.Endpoint = endpoint
	return post(t.Context(), client, l.by, to, "chat", []byte(`{"body":"hi"}`), time.Hour)
}

func TestOnlyTheNamedServiceIsDialledOnThisMachine(t *testing.T) {
	l, other := listen(t), listen(t)
	byName := strings.Replace(l.browser.Endpoint, "127.0.0.1", "localhost", 1)
	for _, o := range []Options{{}, {OwnService: other.URL}, {OnlyOwn: true}} {
		for _, endpoint := range []string{l.browser.Endpoint, byName} {
			got := l.post(t, o, endpoint)
			if got.err == nil || !o.OnlyOwn && !errors.Is(got.err, errNotPublic) || strings.Contains(got.err.Error(), "/to/") {
				t.Errorf("with %+v, a push to %s gives %v", o, endpoint, got.err)
			}
		}
	}
	if n := l.connections.Load(); n != 0 {
		t.Fatalf("the service got %d connections", n)
	}
	if got := l.post(t, Options{OwnService: l.URL + "/", OnlyOwn: true}, l.browser.Endpoint); got.err != nil || len(l.browser.Drain()) != 1 {
		t.Errorf("the user's own service got no push: %v", got.err)
	}
}

func TestRedirectIsNotFollowed(t *testing.T) {
	l := listen(t)
	l.browser.Answer(func(w http.ResponseWriter, r *http.Request) {
		http.Redirect(w, r, l.browser.Endpoint, http.StatusTemporaryRedirect)
	})
	got := l.post(t, Options{OwnService: l.URL}, l.browser.Endpoint)
	if requests := len(l.browser.Drain()); got.status != http.StatusTemporaryRedirect || got.err == nil || got.isTransient() || requests != 1 {
		t.Errorf("got %+v after %d requests, want a failure after one", got, requests)
	}
}

func TestBadSubscriptionsAreRefused(t *testing.T) {
	l := listen(t)
	host := l.Listener.Addr().String()
	_, port, _ := net.SplitHostPort(host)
	for endpoint, want := range map[string]demes.Code{
		"": demes.CodeBadInput, "https://": demes.CodeBadInput, "http://" + host: demes.CodeBadInput, "https://ann@" + host: demes.CodeBadInput,
		l.URL + "/\n": demes.CodeBadInput, l.URL + "/" + strings.Repeat("a", maxEndpoint): demes.CodeBadInput,
		l.URL: demes.CodeNotAllowed, "https://LOCALHOST.:" + port: demes.CodeNotAllowed, "https://[::ffff:127.0.0.1]:" + port: demes.CodeNotAllowed,
	} {
		to := subscriptionOf(l.browser)
		to.Endpoint = endpoint
		if err := (Options{}).check(to); !errors.Is(err, &demes.Error{Code: want}) {
			t.Errorf("%.60q gives %v, want %s", endpoint, err, want)
		}
	}
	good := subscriptionOf(l.browser)
	for _, to := range []Subscription{{Key: good.Key[1:], Auth: good.Auth}, {Key: make([]byte, pointSize), Auth: good.Auth}, {Key: good.Key, Auth: good.Auth[1:]}} {
		to.Endpoint = good.Endpoint
		if err := (Options{OwnService: l.URL}).check(to); !errors.Is(err, &demes.Error{Code: demes.CodeBadInput}) {
			t.Errorf("the keys %x and %x give %v", to.Key, to.Auth, err)
		}
	}
}

// This only reads addresses. It dials none.
func TestWhichAddressesArePublic(t *testing.T) {
	for want, addresses := range map[bool]string{
		true:  "17.0.0.1 2a00::1 64:ff9b::17.0.0.1",
		false: "0.0.0.0 10.0.0.1 172.16.0.1 192.168.0.1 100.64.0.1 224.0.0.1 :: ::1 fd00::1 fe80::1 ::ffff:10.0.0.1 64:ff9b::10.0.0.1",
	} {
		for address := range strings.FieldsSeq(addresses) {
			if isPublic(netip.MustParseAddr(address)) != want {
				t.Errorf("%s: public is %t", address, !want)
			}
		}
	}
}
