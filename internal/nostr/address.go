package nostr

import (
	"errors"
	"net/netip"
	"net/url"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"unicode"

	"golang.org/x/net/idna"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/platform/publicnet"
)

// maxAddress keeps addresses short enough for an invite link.
const maxAddress = 200

var (
	errNoAddress   = errors.New("this is not a server's address: it should look like wss://relay.example.com")
	errNoTLS       = errors.New("the server's address has no TLS: it must begin with wss://")
	errPrivate     = errors.New("the server has a private address: name one on the Internet")
	errLocalServer = errors.New("the chat's server has no TLS or a private address: to use it, start with demes run --local-mailboxes")
	errUserInfo    = errors.New("the server's address has a user name or password: leave them out")
	errQuery       = errors.New(`the server's address has a part after "?": leave it out`)
	errLong        = errors.New("the server's address is too long")

	hostNames = idna.New(idna.MapForLookup(), idna.BidiRule(), idna.VerifyDNSLength(true))
	// localName matches names that mean something only in one's own network.
	localName = regexp.MustCompile(`^[^.]*$|\.(localhost|local|internal|lan|home\.arpa)$`)
	// numericName matches what some resolvers read as an address, such as 0x7f.1.
	numericName = regexp.MustCompile(`(^|\.)(\d+|0x[0-9a-f]*)$`)
)

// NormalizeURL returns the canonical URL for a relay address that a user has typed or pasted, or an error that
// explains why it cannot be used. It does not use the network.
func (c *Client) NormalizeURL(address string) (string, error) {
	address = strings.TrimFunc(address, func(r rune) bool {
		return unicode.IsSpace(r) || unicode.Is(unicode.Cf, r) || strings.ContainsRune("\"'<>,`", r)
	})
	if !strings.Contains(address, "://") {
		if host, _, _ := strings.Cut(address, "/"); slices.Contains([]string{"ws", "wss", "http", "https"}, strings.ToLower(strings.TrimSuffix(host, ":"))) { // a character is missing
			return "", errNoAddress
		}
		address = "wss://" + address
	}
	u, err := url.Parse(address)
	if err != nil {
		return "", errNoAddress
	}
	scheme := strings.Replace(u.Scheme, "http", "ws", 1)
	switch {
	case scheme != "wss" && scheme != "ws":
		return "", errNoAddress
	case scheme == "ws" && !c.local:
		return "", explainLocal(address, errNoTLS)
	case u.User != nil:
		return "", errUserInfo
	case u.RawQuery != "":
		return "", errQuery
	}
	host, public, err := normalizeHost(u.Hostname())
	if err != nil {
		return "", err
	}
	if !public && !c.local {
		return "", explainLocal(address, errPrivate)
	}
	if c.browser && !c.local && isIPAddress(u.Hostname()) {
		return "", errNoAddress
	}
	port, err := normalizePort(scheme, u.Port())
	if err != nil {
		return "", err
	}
	address = scheme + "://" + host + port + strings.TrimRight(u.EscapedPath(), "/,'")
	if len(address) > maxAddress {
		return "", errLong
	}
	return address, nil
}

// explainLocal replaces the advice to correct an address if it is a server's, which the user has not typed.
func explainLocal(address string, err error) error {
	if demes.IsServerRelay(address) {
		return errLocalServer
	}
	return err
}

// logName returns a relay's URL without the secret path of a mailbox at a server.
func logName(address string) string {
	name, _, _ := strings.Cut(address, demes.ServerMailPath)
	return name
}

func isIPAddress(host string) bool {
	_, err := netip.ParseAddr(host)
	return err == nil
}

// normalizeHost validates a host name or IP address and returns its canonical form for a URL. public is false for
// private addresses and local names.
func normalizeHost(host string) (clean string, public bool, err error) {
	if ip, err := netip.ParseAddr(host); err == nil && ip.Zone() == "" {
		ip = ip.Unmap()
		if ip.Is6() {
			return "[" + ip.String() + "]", publicnet.IsPublic(ip), nil
		}
		return ip.String(), publicnet.IsPublic(ip), nil
	}
	host, err = hostNames.ToASCII(strings.TrimSuffix(host, "."))
	if err == nil {
		_, err = hostNames.ToASCII(host) // bytes that are not UTF-8 pass once
	}
	if err != nil || strings.HasSuffix(host, ".") || numericName.MatchString(host) {
		return "", false, errNoAddress
	}
	return host, !localName.MatchString(host), nil
}

// normalizePort validates port and returns it with a leading colon, or "" if it is empty or the scheme's default.
func normalizePort(scheme, port string) (string, error) {
	n, err := strconv.ParseUint(port, 10, 16)
	switch {
	case port == "", scheme == "wss" && n == 443, scheme == "ws" && n == 80:
		return "", nil
	case err != nil || n == 0:
		return "", errNoAddress
	}
	return ":" + strconv.FormatUint(n, 10), nil
}
