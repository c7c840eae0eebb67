package wire

import (
	"slices"
	"strings"
)

// BrowserAddress is the only address of a device that runs in a browser (spec/mail.md#browsers). It cannot be
// dialled.
const BrowserAddress = "/browser"

// IsBrowser reports whether a device with these addresses says that it runs in a browser.
func IsBrowser(addresses []string) bool { return slices.Contains(addresses, BrowserAddress) }

// IsPipeAddress reports whether an address is that of a server's WebSocket for browsers (spec/wire.md#pipes).
func IsPipeAddress(address string) bool {
	return strings.HasSuffix(address, "/wss") || strings.HasSuffix(address, "/ws")
}

// PipeAddress returns the first of a device's addresses that a browser can dial, or "".
func PipeAddress(addresses []string) string {
	if at := slices.IndexFunc(addresses, IsPipeAddress); at >= 0 {
		return addresses[at]
	}
	return ""
}

// WithoutPipes returns the addresses that an installed device can dial.
func WithoutPipes(addresses []string) []string {
	return slices.DeleteFunc(slices.Clone(addresses), IsPipeAddress)
}
