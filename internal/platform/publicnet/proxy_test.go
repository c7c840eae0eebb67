package publicnet

import (
	"errors"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"
)

// proxyOf reads an environment such as "A=1 B=2".
func proxyOf(environment string) Proxy {
	values := map[string]string{}
	for pair := range strings.FieldsSeq(environment) {
		name, value, _ := strings.Cut(pair, "=")
		values[name] = value
	}
	return ProxyFrom(func(name string) string { return values[name] })
}

func TestTheEnvironmentNamesTheProxy(t *testing.T) {
	for environment, want := range map[string]string{
		"":                                       "",
		"https_proxy=a:1":                        "http://a:1",
		"ALL_PROXY=socks5h://ana:secret@b:2":     "socks5h://b:2",
		"ALL_PROXY=b:2 HTTPS_PROXY=a:1":          "http://a:1",
		"ALL_PROXY=b:2 no_proxy=x,.example":      "",
		"HTTPS_PROXY=a:1 NO_PROXY=other.example": "http://a:1",
	} {
		if got := proxyOf(environment).NameFor("https://relay.example"); got != want {
			t.Errorf("with %q: the proxy is %q, want %q", environment, got, want)
		}
	}
}

func TestAMisspeltProxyIsReportedWithoutItsPassword(t *testing.T) {
	for _, address := range []string{
		"socks://ana:4711@127.0.0.1:1", "http://ana:x#4711@127.0.0.1:1", "http://localhost:4711#x@127.0.0.1:1", "localhost:4711/x@127.0.0.1:1",
	} {
		proxy := proxyOf("all_proxy=" + address)
		guard := Dialer{Resolver: loopbackResolver(new(atomic.Bool))}
		client := http.Client{Transport: proxy.Transport(&http.Transport{}, guard)}
		_, err := client.Get("https://relay.example")
		if !errors.Is(err, ErrProxySpelling) {
			t.Fatalf("%s: got %v", address, err)
		}
		if shown := err.Error() + proxy.NameFor("https://relay.example"); strings.Contains(shown, "4711") {
			t.Errorf("%s: the password shows in %q", address, shown)
		}
	}
}

func TestAProxyIsGuardedAndNeverBypassed(t *testing.T) {
	var proxied, direct atomic.Bool
	proxy := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		proxied.Store(true)
		w.WriteHeader(http.StatusForbidden)
	}))
	defer proxy.Close()
	target := httptest.NewUnstartedServer(nil)
	target.Config.ConnState = func(net.Conn, http.ConnState) { direct.Store(true) }
	target.Start()
	defer target.Close()
	named := strings.Replace(target.URL, "http://127.0.0.1", "https://relay.example", 1)

	for name, c := range map[string]struct {
		proxy, url string
		guard      Dialer
		want       error
		proxied    bool
	}{
		"a refusing proxy":      {proxy.URL, named, Dialer{Private: true}, errProxy, true},
		"an unknown scheme":     {strings.Replace(proxy.URL, "http", "socks4", 1), named, Dialer{Private: true}, errProxy, false},
		"a private name":        {proxy.URL, named, Dialer{}, ErrNotAllowed, false},
		"the proxy as a target": {proxy.URL, proxy.URL, Dialer{}, ErrNotAllowed, false},
		"a node on loopback":    {proxy.URL, named, Dialer{Private: true, LoopbackOnly: true}, ErrNotAllowed, false},
	} {
		proxied.Store(false)
		c.guard.Resolver = loopbackResolver(new(atomic.Bool))
		client := http.Client{Transport: proxyOf("ALL_PROXY="+c.proxy).Transport(&http.Transport{}, c.guard)}
		if _, err := client.Get(c.url); !errors.Is(err, c.want) {
			t.Errorf("%s: got %v, want %v", name, err, c.want)
		}
		if proxied.Load() != c.proxied {
			t.Errorf("%s: the proxy got a request: %v", name, proxied.Load())
		}
		if direct.Swap(false) {
			t.Errorf("%s: the target got a direct connection", name)
		}
	}
}
