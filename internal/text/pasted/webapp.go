package pasted

import (
	"net/netip"
	"net/url"
	"strings"
	"unicode"

	"golang.org/x/net/idna"

	"github.com/demes-chat/demes"
)

// maxWebApp bounds the address of the browser app, so that an invitation still fits into a QR code.
const maxWebApp = 200

// webInviteMark stands between the address of the browser app and a link.
const webInviteMark = "#join="

// WebInvite returns an invite link as an address of the browser app. The link stays whole in the fragment, where
// releases without the browser app find it too. It returns the link unchanged if webApp is empty.
func WebInvite(webApp, link string) string {
	if webApp == "" {
		return link
	}
	return webApp + webInviteMark + url.QueryEscape(link)
}

// WebApp returns the address of the browser app in a text, normalized and with a trailing slash. It drops a fragment,
// which may be the secret of an invitation. Errors are for the user.
func WebApp(text string) (string, error) {
	text = strings.TrimFunc(text, isWrapping)
	text, _, _ = strings.Cut(text, "#")
	if !strings.Contains(text, "://") {
		text = "https://" + text
	}
	address, err := url.Parse(text)
	if err != nil || address.User != nil || strings.ContainsFunc(text, unicode.IsSpace) {
		return "", badWebApp("The address looks like https://chat.example.org/.")
	}
	if address.RawQuery != "" {
		return "", badWebApp("Leave out the part from the question mark on.")
	}
	if !setASCIIHost(address) {
		return "", badWebApp("The address looks like https://chat.example.org/.")
	}
	isLocalTrial := address.Scheme == "http" && isLoopback(address.Hostname())
	if address.Scheme != "https" && !isLocalTrial {
		return "", badWebApp("It must begin with https://, or browsers will not run it.")
	}
	if strings.Trim(strings.TrimSuffix(address.Path, "/index.html"), "/") != "" {
		return "", badWebApp("It needs a host name of its own, such as https://chat.example.org/, and does not work below a path.")
	}
	normalized := address.Scheme + "://" + address.Host + "/"
	if len(normalized) > maxWebApp {
		return "", badWebApp("It may have at most 200 characters.")
	}
	return normalized, nil
}

// isWrapping reports whether r is a space, an invisible character, a quotation mark or an angle bracket.
func isWrapping(r rune) bool {
	return unicode.In(r, unicode.White_Space, unicode.Cf, unicode.Quotation_Mark) || r == '<' || r == '>'
}

// setASCIIHost converts the host name of an address to lower-case ASCII, and reports whether it is valid.
func setASCIIHost(address *url.URL) bool {
	name := address.Hostname()
	if _, err := netip.ParseAddr(name); err == nil {
		return true
	}
	ascii, err := idna.Lookup.ToASCII(name)
	if err != nil || !strings.Contains(ascii, ".") && ascii != "localhost" {
		return false
	}
	address.Host = ascii + strings.TrimPrefix(address.Host, name)
	return true
}

// isLoopback reports whether browsers treat a host as this computer, where a page is secure without TLS.
func isLoopback(host string) bool {
	if ip, err := netip.ParseAddr(host); err == nil {
		return ip.IsLoopback()
	}
	return host == "localhost" || strings.HasSuffix(host, ".localhost")
}

func badWebApp(detail string) error {
	return demes.Problem(demes.CodeBadInput, "This is not an address of the browser app", detail)
}
