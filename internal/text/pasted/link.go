package pasted

import (
	"bytes"
	"encoding/base64"
	"errors"
	"io"
	"regexp"
	"strings"

	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/proto"

	"github.com/demes-chat/demes/internal/wire"
)

// linkStart matches what is left of a link's prefix. Windows adds a slash before the '#', some
// link scanners write '*' for it, and a selection may miss the first letters. An address of the
// browser app may have only the content after "#join=": then the group matches its first letters.
var linkStart = regexp.MustCompile(`(?i)demes(?::/+|//)(?:join|device)/?[#*]?|(?:(?:join|device)/?)?[#*](?:join|setup)(ci[a-d])|(?:join|device)/?#`)

// fault is why a link cannot be read. A greater one says more.
type fault int

const (
	whole fault = iota
	damaged
	cutShort
	caseChanged
)

// link is one place in a text where a link begins.
type link struct {
	Found
	secret string // tells links apart
	raw    []byte // its fields
	fault  fault
}

// findLink returns the empty kind if no link begins in the text. Damaged links beside a whole
// one do not count: programs show a shortened link beside its target.
func findLink(text string) (Found, error) {
	var good, bad link
	for _, reading := range readings(text) {
		for _, l := range linksIn(reading) {
			switch {
			case l.fault > bad.fault:
				bad = l
			case l.fault != whole:
			case good.Kind == "":
				good = l
			case good.secret != l.secret:
				return Found{Kind: good.Kind}, malformed("This text has several different links", "Paste only the one that you want to use.")
			case bytes.HasPrefix(l.raw, good.raw): // the earlier copy may have lost its optional fields
				good = l
			}
		}
	}
	if good.Kind != "" {
		return good.Found, nil
	}
	return bad.Found, bad.problem()
}

func linksIn(text string) (links []link) {
	starts := linkStart.FindAllStringSubmatchIndex(text, -1)
	for i, at := range starts {
		end := len(text)
		if i+1 < len(starts) {
			end = starts[i+1][0]
		}
		kind := Invite
		content := at[1]
		if at[2] >= 0 {
			content = at[2]
			if strings.Contains(strings.ToLower(text[at[0]:content]), "setup") {
				kind = Setup
			}
		} else if strings.Contains(strings.ToLower(text[at[0]:at[1]]), "device") {
			kind = Device
		}
		links = append(links, readLink(kind, text[content:end]))
	}
	return links
}

// readLink reads the link whose content is at the start of text. Characters that no link has
// are skipped, and the content's own fields say where it ends: so it does not matter what
// stands between its lines, or follows it.
func readLink(kind Kind, text string) link {
	letters := strings.Map(func(r rune) rune {
		switch {
		case r >= 'A' && r <= 'Z', r >= 'a' && r <= 'z', r >= '0' && r <= '9', r == '-', r == '_':
			return r
		}
		return -1
	}, text)
	usable := len(letters)
	if usable%4 == 1 { // one letter is less than a byte
		usable--
	}
	raw, _ := base64.RawURLEncoding.DecodeString(letters[:usable]) // it has only that alphabet
	l := link{Found: Found{Kind: kind}}
	var required []byte
	required, l.fault = upToField(raw, formats[kind].lastRequired)
	if l.fault == whole && kind == Invite && hasCutTag(raw[len(required):]) {
		l.fault = cutShort
	}
	if l.fault == whole {
		raw = raw[:len(required)+optionalSize(kind, raw[len(required):])]
		l = decode(kind, raw)
		l.raw = raw
	}
	if l.fault != whole && hasOneCase(letters) {
		l.fault = caseChanged
	}
	return l
}

// formats has the message of each kind of link, and the last field that the links of all releases have. That number
// never changes: the later fields are optional, and come from the message's descriptor.
var formats = map[Kind]struct {
	message      proto.Message
	lastRequired protowire.Number
}{Invite: {&wire.Link{}, 6}, Device: {&wire.DeviceLink{}, 4}, Setup: {&wire.SetupLink{}, 4}}

// optionalSize returns how many bytes at the start of rest are optional fields of a link. A field counts if decoding
// and encoding reproduce it, which rules out unknown fields and the words that follow a link.
func optionalSize(kind Kind, rest []byte) (end int) {
	format := formats[kind]
	for {
		number, _, size := protowire.ConsumeField(rest[end:])
		if size < 0 || number <= format.lastRequired || end+size > wire.MaxJoinAsk {
			return end
		}
		fields, decoded := rest[:end+size], format.message.ProtoReflect().New().Interface()
		err := proto.UnmarshalOptions{DiscardUnknown: true}.Unmarshal(fields, decoded)
		if err != nil || !bytes.Equal(wire.Marshal(decoded), fields) {
			return end
		}
		end += size
	}
}

// tagStart matches the number and length of Link.server_tag, and at least six of its characters. Words after a link
// can decode to fewer: "Oh Zoe, Will" gives three.
var tagStart = regexp.MustCompile(`^\x3a\x16([\w-]{6,22})`)

// hasCutTag reports whether the bytes after an invite link's required fields begin a server tag and do not finish it.
func hasCutTag(rest []byte) bool {
	match := tagStart.FindSubmatch(rest)
	return match != nil && !wire.ValidServerPass(string(match[1])) // a tag has the form of a pass
}

// upToField returns the fields of raw up to the last one. They have to be in their order.
func upToField(raw []byte, last protowire.Number) ([]byte, fault) {
	for at, previous := 0, protowire.Number(0); ; {
		number, _, size := protowire.ConsumeField(raw[at:])
		switch {
		case errors.Is(protowire.ParseError(size), io.ErrUnexpectedEOF):
			return nil, cutShort
		case size < 0 || number != previous && number != previous+1:
			return nil, damaged
		case number == last:
			return raw[:at+size], whole
		}
		at, previous = at+size, number
	}
}

func decode(kind Kind, raw []byte) link {
	content := base64.RawURLEncoding.EncodeToString(raw)
	if kind == Setup {
		if l, err := wire.GetSetupLink(wire.SetupLinkMark + content); err == nil {
			return link{Found: Found{kind, wire.SetupLinkMark + content}, secret: string(l.GetSecret())}
		}
	} else if kind == Device {
		if l, err := wire.GetDeviceLink(wire.DeviceLinkPrefix + content); err == nil && l.GetNotAfterMs() != 0 {
			return link{Found: Found{kind, wire.DeviceLinkPrefix + content}, secret: string(l.GetSecret())}
		}
	} else if l, err := wire.GetLink(wire.LinkPrefix + content); err == nil && l.GetSuite() != 0 {
		return link{Found: Found{kind, wire.LinkPrefix + content}, secret: string(l.GetSecret())}
	}
	return link{Found: Found{Kind: kind}, fault: damaged}
}

// hasOneCase reports whether a link's content is in capitals or in small letters. Every content
// begins with "Ci".
func hasOneCase(letters string) bool {
	return strings.HasPrefix(letters, "ci") || strings.HasPrefix(letters, "CI")
}

func (l link) problem() error {
	switch {
	case l.fault == whole:
		return nil
	case l.fault == caseChanged:
		return malformed("The capital and small letters of this link were changed", "A link works only as it was written. Copy it again from where it came.")
	case l.Kind == Setup:
		return malformed("This setup link is damaged", "Part of it is missing. Copy it again, whole.")
	case l.fault == cutShort && l.Kind == Device:
		return malformed("This device link is cut short", "The end or another part of the link is missing. Copy it again, whole.")
	case l.fault == cutShort:
		return malformed("This invite link is cut short", "The end or another part of the link is missing. Ask for the link again and paste it whole.")
	case l.Kind == Device:
		return malformed("This device link is damaged", "Part of it is missing. Copy it again, whole.")
	}
	return malformed("This invite link is damaged", "Part of it is missing. Ask for the link again and paste it whole.")
}
