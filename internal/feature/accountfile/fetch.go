package accountfile

import (
	"context"
	"io"
	"net/http"
	"net/url"
	"strings"
	"time"
	"unicode"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/platform/webclient"
	"github.com/demes-chat/demes/internal/profile"
	"github.com/demes-chat/demes/internal/text/pasted"
	"github.com/demes-chat/demes/internal/wire"
)

const fetchTimeout = 20 * time.Second

// MediaType is that of a file. A host that is no server may answer every path with a page.
const MediaType = "application/octet-stream"

var (
	errNoAddress = demes.Problem(demes.CodeBadInput, "This is not a server’s address", "Enter its name, such as chat.example.org.")
	errNoFile    = demes.Problem(demes.CodeNoAccountFile, "The server has no list of chats for these words",
		"Check the server’s address. Or go on with the words alone, and ask for an invite link.")
	errTooOften = demes.Problem(demes.CodeTooMany, "The server has been asked too often", "Try again in a minute.")
	// errUnreachable has no cause, because that would name the locator.
	errUnreachable = demes.Problem(demes.CodeUnreachable, "The server does not answer", "Check its address and your connection, and try again.")
)

// Fetch returns the account whose file is at a server. address is as the user has entered it. Errors are user-facing.
func Fetch(ctx context.Context, client *webclient.Client, address string, seed []byte) (*profile.Exported, error) {
	origin, err := parseOrigin(address)
	if err != nil {
		return nil, err
	}
	keys := KeysOf(seed)
	sealed, err := download(ctx, client, origin+demes.ServerAccountPath+keys.locator)
	if err != nil {
		return nil, err
	}
	plain, err := keys.open(sealed)
	if err != nil {
		return nil, err
	}
	return profile.ReadSeedlessExport(plain, seed)
}

// parseOrigin takes a server's name, or any address at it, such as an invite link.
func parseOrigin(address string) (string, error) {
	address = strings.TrimFunc(address, func(r rune) bool {
		return unicode.IsSpace(r) || unicode.Is(unicode.Cf, r) || strings.ContainsRune(`"'<>,.`, r)
	})
	if !strings.Contains(address, "://") {
		address = "https://" + address
	}
	u, err := url.Parse(address)
	if err != nil || u.User != nil {
		return "", errNoAddress
	}
	app, err := pasted.WebApp(u.Scheme + "://" + u.Host)
	if err != nil && u.Scheme == "http" { // the locator is a secret
		app, err = pasted.WebApp(u.Host)
	}
	if err != nil {
		return "", errNoAddress
	}
	return strings.TrimSuffix(app, "/"), nil
}

func download(ctx context.Context, client *webclient.Client, address string) ([]byte, error) {
	ctx, cancel := context.WithTimeout(ctx, fetchTimeout)
	defer cancel()
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, address, nil)
	if err != nil {
		return nil, errNoAddress
	}
	response, err := client.Do(request)
	if err != nil {
		return nil, errUnreachable
	}
	defer func() { _ = response.Body.Close() }()
	switch {
	case response.StatusCode == http.StatusTooManyRequests:
		return nil, errTooOften
	case response.StatusCode >= http.StatusInternalServerError:
		return nil, errUnreachable
	case response.StatusCode != http.StatusOK || response.Header.Get("Content-Type") != MediaType:
		return nil, errNoFile
	}
	sealed, err := io.ReadAll(io.LimitReader(response.Body, wire.MaxAccountFile))
	if err != nil {
		return nil, errUnreachable
	}
	return sealed, nil
}
