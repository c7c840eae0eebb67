package links

import (
	"slices"

	"github.com/demes-chat/demes/internal/wire"
)

// maxLinkAddresses bounds the addresses of each member in an invite link, so that it fits into a QR code.
const maxLinkAddresses = 4

// TrimAddresses shortens an address list to maxLinkAddresses. It keeps the best addresses and the last one, which
// is the loopback address, so that profiles on the same machine can connect. A browser has none, nor has a request.
func TrimAddresses(all []string) []string {
	if wire.IsBrowser(all) || wire.IsRequest(all) {
		return nil
	}
	all = wire.WithoutPipes(all) // a browser joins by mail
	if len(all) <= maxLinkAddresses {
		return all
	}
	return append(slices.Clone(all[:maxLinkAddresses-1]), all[len(all)-1])
}
