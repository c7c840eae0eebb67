package cli

import (
	"cmp"
	"net"
	"net/netip"
	"net/url"
	"strings"

	"github.com/spf13/pflag"

	"github.com/demes-chat/demes/internal/cli/console"
	"github.com/demes-chat/demes/internal/daemon"
	"github.com/demes-chat/demes/internal/server"
	"github.com/demes-chat/demes/internal/text/pasted"
)

// maxWebHost leaves room for the path in a relay's URL, which has at most 200 bytes.
const maxWebHost = 128

// webFlags are the flags that make a keeper a server.
type webFlags struct {
	name, listen, acme, siteDir string
	site                        bool
	callPort                    uint16
}

func (w *webFlags) add(f *pflag.FlagSet) {
	f.StringVar(&w.name, "web", "", "be the chats' mailbox, and connect their browsers, at https://`NAME`")
	f.BoolVar(&w.site, "site", false, "with --web: also serve the browser app, whose users then have to trust this server")
	f.StringVar(&w.siteDir, "site-dir", "", "like --site, with the files in `FOLDER` (default: those of the package)")
	f.StringVar(&w.listen, "web-listen", "", "with --web: serve plain HTTP at `HOST:PORT`, for a proxy that has the certificate")
	f.Uint16Var(&w.callPort, "web-call-port", 0, "with --web: relay the calls of browsers at this `PORT`, for UDP and TCP (default 3478)")
	f.StringVar(&w.acme, "acme-directory", "", "with --web: the `URL` of another certificate authority than Let's Encrypt")
}

// apply checks the flags, and puts them into the node's configuration.
func (w webFlags) apply(cfg *daemon.Config) error {
	if w == (webFlags{}) {
		return nil
	}
	origin, err := w.origin()
	if err != nil {
		return err
	}
	if err := w.check(origin, cfg); err != nil {
		return err
	}
	cfg.Server = server.Options{Origin: origin.String(), Listen: w.listen, ACMEDirectory: w.acme, Loopback: cfg.Loopback, RelaysCalls: true, CallPort: int(w.callPort)}
	isTrial := cfg.Loopback || origin.Scheme == "http"
	if w.callPort == 0 && !isTrial { // several trials can run on one machine
		cfg.Server.CallPort = server.DefaultCallPort
	}
	if w.ordersCertificate(origin) && !cfg.Loopback { // then the name is this machine's, and not that of a proxy
		cfg.Public = cmp.Or(cfg.Public, origin.Hostname())
	}
	if w.site || w.siteDir != "" {
		cfg.Server.SiteDir, err = server.FindSite(w.siteDir)
	}
	return err
}

// origin returns the name as a browser would spell its origin.
func (w webFlags) origin() (*url.URL, error) {
	if w.name == "" {
		return nil, console.Usagef("--site, --site-dir, --web-listen, --web-call-port and --acme-directory need --web NAME")
	}
	if strings.Contains(w.name, "#") { // do not print the link's secret
		return nil, console.Usagef("--web takes the server's name, and the link follows: --web chat.example.org LINK")
	}
	address, err := pasted.WebApp(w.name)
	origin, _ := url.Parse(strings.TrimSuffix(address, "/")) // WebApp has parsed it
	isWellFormed := err == nil && isHostPort(net.JoinHostPort(origin.Hostname(), cmp.Or(origin.Port(), "443")))
	if !isWellFormed || len(origin.Host) > maxWebHost {
		return nil, console.Usagef("--web takes a name such as chat.example.org, or http://localhost:8080 for a trial, not %q", console.Plain(w.name))
	}
	if _, err := netip.ParseAddr(origin.Hostname()); err == nil && origin.Scheme == "https" {
		return nil, console.Usagef("--web needs a name and not an IP address, for the certificate; a free dynamic DNS name will do")
	}
	usualPort := map[string]string{"http": "80", "https": "443"}[origin.Scheme]
	host := net.JoinHostPort(strings.TrimSuffix(origin.Hostname(), "."), cmp.Or(origin.Port(), usualPort))
	origin.Host = strings.TrimSuffix(host, ":"+usualPort)
	return origin, nil
}

func (w webFlags) ordersCertificate(origin *url.URL) bool {
	return w.listen == "" && origin.Scheme == "https"
}

func (w webFlags) check(origin *url.URL, cfg *daemon.Config) error {
	page, _ := url.Parse(cfg.Origin) // runFlags.check has parsed it
	authority, err := url.Parse(w.acme)
	isAuthority := err == nil && authority.Scheme == "https" && authority.Host != ""
	isLocal := cfg.Loopback || origin.Hostname() == "localhost"
	switch {
	case !cfg.IfNew.Keeper:
		return console.Usagef("a server has no keys: leave out --member and --open-lobby, or add --keeper")
	case page.Hostname() == origin.Hostname(): // cookies ignore the port
		return console.Usagef("--ui-origin needs another name than --web, because that one is open to everybody")
	case w.listen != "" && !isHostPort(w.listen) && !isHostPort("localhost"+w.listen):
		return console.Usagef("--web-listen takes HOST:PORT, such as 127.0.0.1:8080, not %q", console.Plain(w.listen))
	case w.acme != "" && !isAuthority:
		return console.Usagef("--acme-directory takes an address that begins with https://, not %q", console.Plain(w.acme))
	case w.acme != "" && !w.ordersCertificate(origin):
		return console.Usagef("with plain HTTP DeMes orders no certificate: leave out --acme-directory")
	case w.acme == "" && w.ordersCertificate(origin) && isLocal:
		return console.Usagef("Let's Encrypt cannot reach a server that keeps to this machine; for a trial, use --web http://localhost:8080")
	}
	return nil
}
