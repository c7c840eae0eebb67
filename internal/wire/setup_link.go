package wire

import (
	"encoding/base64"
	"strings"

	"google.golang.org/protobuf/proto"
)

// SetupLinkMark precedes the content of a setup link, after the server's origin (spec/server.md#setup-links).
const SetupLinkMark = "#setup="

// PutSetupLink returns a setup link from its mark on.
func PutSetupLink(l *SetupLink) string {
	short := proto.CloneOf(l)
	short.Contact = packAddresses([]*Contact{l.GetContact()})[0]
	return SetupLinkMark + base64.RawURLEncoding.EncodeToString(Marshal(short))
}

// GetSetupLink reads what PutSetupLink has written.
func GetSetupLink(text string) (*SetupLink, error) {
	content, hasMark := strings.CutPrefix(text, SetupLinkMark)
	raw, err := base64.RawURLEncoding.DecodeString(content)
	if err != nil || !hasMark || len(raw) > MaxJoinAsk {
		return nil, ErrInvalid
	}
	l := &SetupLink{}
	if Unmarshal(raw, l) != nil || l.GetContact() == nil {
		return nil, ErrInvalid
	}
	unpackAddresses([]*Contact{l.GetContact()})
	hasKeys := len(l.GetDevice()) == 32 && len(l.GetSecret()) == 16
	if !hasKeys || l.GetNotAfterMs() == 0 || !ValidAddresses(l.GetContact().GetAddresses()) {
		return nil, ErrInvalid
	}
	return l, nil
}
