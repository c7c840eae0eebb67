package wire

import (
	"slices"
	"strings"

	"github.com/demes-chat/demes"
)

// requestPrefix and the inviter's account form the address of a device whose user has not accepted the chat
// (spec/members.md#requests). It cannot be dialled.
const requestPrefix = "/request/"

// RequestAddresses returns what a device with the given addresses publishes instead, while a chat is a request by
// inviter. A browser still says that it is one.
func RequestAddresses(own []string, inviter demes.AccountID) []string {
	out := []string{requestPrefix + inviter.String()}
	if IsBrowser(own) {
		out = append(out, BrowserAddress)
	}
	return out
}

// IsRequest reports whether a device with these addresses says that its user has not accepted the chat.
func IsRequest(addresses []string) bool { return slices.ContainsFunc(addresses, isRequestAddress) }

// IsRequestBy reports whether these addresses name the account as the inviter of a request.
func IsRequestBy(addresses []string, inviter demes.AccountID) bool {
	return slices.Contains(addresses, requestPrefix+inviter.String())
}

// WithoutRequest returns the addresses without the one that marks a request.
func WithoutRequest(addresses []string) []string {
	return slices.DeleteFunc(slices.Clone(addresses), isRequestAddress)
}

func isRequestAddress(address string) bool { return strings.HasPrefix(address, requestPrefix) }
