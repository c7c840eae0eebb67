package wire

import (
	"crypto/ed25519"
	"crypto/hkdf"
	"crypto/sha256"
	"encoding/base64"
	"fmt"
	"net"
	"strings"
	"unicode"
	"unicode/utf8"

	"google.golang.org/protobuf/proto"

	"github.com/demes-chat/demes"
)

// certBody returns the bytes of a certificate that the account signs.
func certBody(c *DeviceCert) []byte {
	return Marshal(&DeviceCert{Version: c.GetVersion(), Account: c.GetAccount(), Device: c.GetDevice(), N: c.GetN()})
}

// SealCert returns an account's certificate for a device. n counts the account's devices.
func SealCert(account ed25519.PrivateKey, device demes.DeviceID, n uint64) *DeviceCert {
	c := &DeviceCert{Version: 1, Account: account.Public().(ed25519.PublicKey), Device: device[:], N: n}
	c.Signature = Sign(account, LabelCert, certBody(c))
	return c
}

// OpenCert checks a certificate and returns its device and account.
func OpenCert(c *DeviceCert) (demes.DeviceID, demes.AccountID, error) { return Checker{}.OpenCert(c) }

// OpenCert checks a certificate and returns its device and account.
func (ch Checker) OpenCert(c *DeviceCert) (demes.DeviceID, demes.AccountID, error) {
	device, ok1 := Bytes32(c.GetDevice())
	account, ok2 := Bytes32(c.GetAccount())
	if !ok1 || !ok2 || c.GetVersion() != 1 {
		return demes.DeviceID{}, demes.AccountID{}, fmt.Errorf("device certificate: %w", ErrMalformed)
	}
	if !ch.verify(c.GetAccount(), LabelCert, certBody(c), c.GetSignature()) {
		return demes.DeviceID{}, demes.AccountID{}, fmt.Errorf("device certificate: %w", ErrSignature)
	}
	return demes.DeviceID(device), demes.AccountID(account), nil
}

// SealRecord signs a record with the host's key.
func SealRecord(key ed25519.PrivateKey, body *RecordBody) *Record {
	raw := Marshal(body)
	return &Record{Body: raw, Device: key.Public().(ed25519.PublicKey), Signature: Sign(key, LabelRecord, raw)}
}

// OpenRecord checks a record's signature and reads its body.
func OpenRecord(r *Record) (*RecordBody, demes.DeviceID, error) {
	if len(r.GetBody()) > demes.MaxEventBody {
		return nil, demes.DeviceID{}, fmt.Errorf("record: %w", ErrTooLarge)
	}
	body := &RecordBody{}
	if err := Unmarshal(r.GetBody(), body); err != nil {
		return nil, demes.DeviceID{}, err
	}
	if !Verify(r.GetDevice(), LabelRecord, r.GetBody(), r.GetSignature()) {
		return nil, demes.DeviceID{}, fmt.Errorf("record: %w", ErrSignature)
	}
	return body, Device(r.GetDevice()), nil
}

// RecordHash returns the entry hash of a record (spec/log.md#heads).
func RecordHash(r *Record) demes.Hash { return demes.Sum(r.GetBody()) }

// SealStand signs which line of a chat the device's person is in.
func SealStand(key ed25519.PrivateKey, chat demes.ChatID, line, n uint64) *Stand {
	raw := Marshal(&StandBody{Chat: chat[:], Line: line, N: n})
	return &Stand{Body: raw, Device: key.Public().(ed25519.PublicKey), Signature: Sign(key, LabelStand, raw)}
}

// SealHead signs a head of a chat with the host's key.
func SealHead(key ed25519.PrivateKey, chat demes.ChatID, head demes.Head) *SignedHead {
	raw := Marshal(&HeadBody{Chat: chat[:], Head: PutHead(head)})
	return &SignedHead{Body: raw, Device: key.Public().(ed25519.PublicKey), Signature: Sign(key, LabelHead, raw)}
}

// OpenHead checks a signed head of a chat, and returns it with its signer.
func OpenHead(m *SignedHead, chat demes.ChatID) (demes.Head, demes.DeviceID, error) {
	body := &HeadBody{}
	if err := Unmarshal(m.GetBody(), body); err != nil {
		return demes.Head{}, demes.DeviceID{}, err
	}
	if demes.ChatID(HashOf(body.GetChat())) != chat || !Verify(m.GetDevice(), LabelHead, m.GetBody(), m.GetSignature()) {
		return demes.Head{}, demes.DeviceID{}, fmt.Errorf("signed head: %w", ErrSignature)
	}
	return GetHead(body.GetHead()), Device(m.GetDevice()), nil
}

// SealConfirmation signs a part of a chat's settled log.
func SealConfirmation(key ed25519.PrivateKey, body *ConfirmationBody) *Confirmation {
	raw := Marshal(body)
	return &Confirmation{Body: raw, Device: key.Public().(ed25519.PublicKey), Signature: Sign(key, LabelConfirm, raw)}
}

// OpenConfirmation checks a confirmation's signature and reads its body.
func OpenConfirmation(m *Confirmation) (*ConfirmationBody, demes.DeviceID, error) {
	body := &ConfirmationBody{}
	if err := Unmarshal(m.GetBody(), body); err != nil {
		return nil, demes.DeviceID{}, err
	}
	if !Verify(m.GetDevice(), LabelConfirm, m.GetBody(), m.GetSignature()) {
		return nil, demes.DeviceID{}, fmt.Errorf("confirmation: %w", ErrSignature)
	}
	return body, Device(m.GetDevice()), nil
}

// InviteKey derives the invite key from the secret of a link. The log has only its public
// half (spec/members.md#invites).
func InviteKey(chat demes.ChatID, secret []byte) (ed25519.PrivateKey, error) {
	seed, err := hkdf.Key(sha256.New, secret, chat[:], "DeMes 1 invite key", ed25519.SeedSize)
	if err != nil {
		return nil, fmt.Errorf("derive invite key: %w", err)
	}
	return ed25519.NewKeyFromSeed(seed), nil
}

// SealJoin signs a join request with the device's key and the invite key. invite is nil
// for a request without an invite.
func SealJoin(device, invite ed25519.PrivateKey, body *JoinBody) *JoinRequest {
	if invite != nil {
		body.InviteKey = invite.Public().(ed25519.PublicKey)
	}
	raw := Marshal(body)
	req := &JoinRequest{Body: raw, DeviceSignature: Sign(device, LabelJoinDevice, raw)}
	if invite != nil {
		req.InviteSignature = Sign(invite, LabelJoinInvite, raw)
	}
	return req
}

// NotReady is the detail of a WAITING answer if the invite has not settled yet, and nobody is awaited.
const NotReady = "not ready yet"

// Refusal is the detail of a REFUSED answer: why an invite does not admit the guest.
type Refusal string

// The reasons. A member that knows none gives none.
const (
	RefusalCancelled  Refusal = "cancelled"
	RefusalUsedUp     Refusal = "used-up"
	RefusalExpired    Refusal = "expired"
	RefusalMakerGone  Refusal = "maker-gone"  // the device that made it is out
	RefusalAdminsOnly Refusal = "admins-only" // its maker may no longer invite
	RefusalDeclined   Refusal = "declined"    // by an admin
)

// OpenJoin checks the form and signatures of a join request. Whether the invite is valid
// depends on the log.
func OpenJoin(r *JoinRequest) (*JoinBody, demes.DeviceID, error) { return Checker{}.OpenJoin(r) }

// OpenJoin checks the form and signatures of a join request, and returns its body and device.
func (ch Checker) OpenJoin(r *JoinRequest) (*JoinBody, demes.DeviceID, error) {
	if len(r.GetBody()) > demes.MaxOtherPayload {
		return nil, demes.DeviceID{}, fmt.Errorf("join request: %w", ErrTooLarge)
	}
	body := &JoinBody{}
	if err := Unmarshal(r.GetBody(), body); err != nil {
		return nil, demes.DeviceID{}, err
	}
	device, _, err := ch.OpenCert(body.GetCert())
	if err != nil {
		return nil, demes.DeviceID{}, err
	}
	if !ch.verify(device[:], LabelJoinDevice, r.GetBody(), r.GetDeviceSignature()) {
		return nil, device, fmt.Errorf("join request: %w", ErrSignature)
	}
	signed := r.GetBody()
	if body.GetPrekey() {
		body.Chat, body.InviteKey, signed = r.GetChat(), r.GetInviteKey(), boundBytes(r)
	}
	knock := len(body.GetInviteKey()) == 0
	if knock && len(r.GetInviteSignature()) != 0 {
		return nil, device, fmt.Errorf("a knock with the signature of an invite: %w", ErrMalformed)
	}
	if !knock && !ch.verify(body.GetInviteKey(), LabelJoinInvite, signed, r.GetInviteSignature()) {
		return nil, device, fmt.Errorf("join request is not signed by its invite: %w", ErrSignature)
	}
	if !ValidName(body.GetName()) || !ValidAddresses(body.GetAddresses()) {
		return nil, device, fmt.Errorf("join request's name or addresses: %w", ErrMalformed)
	}
	return body, device, nil
}

// ValidName reports whether a display name may be shown. It must have 1 to demes.MaxName
// characters, on one line, without control or direction characters.
func ValidName(name string) bool { return validLine(name, demes.MaxName) }

// ValidTitle reports whether a chat's title may be shown. It must have 1 to demes.MaxTitle characters, on one
// line, without control or direction characters.
func ValidTitle(title string) bool { return validLine(title, demes.MaxTitle) }

func validLine(text string, limit int) bool {
	if !utf8.ValidString(text) || strings.TrimSpace(text) == "" || utf8.RuneCountInString(text) > limit {
		return false
	}
	return !strings.ContainsFunc(text, Unseen)
}

// Unseen reports whether a line may not have a character, because it ends lines, reverses text
// or hides it. Emoji and some scripts need the two joiners.
func Unseen(r rune) bool {
	isLineBreak := r == '\u2028' || r == '\u2029'
	isJoiner := r == '\u200d' || r == '\u200c'
	isHidden := unicode.Is(unicode.Cf, r) && !isJoiner
	return unicode.IsControl(r) || isLineBreak || isHidden
}

// ValidAddresses reports whether a list of addresses is within its limits.
func ValidAddresses(addresses []string) bool {
	if len(addresses) > MaxAddresses {
		return false
	}
	for _, a := range addresses {
		if len(a) > 256 || !utf8.ValidString(a) {
			return false
		}
	}
	return true
}

// LinkPrefix begins every invite link. The secret follows the '#', because browsers never
// send that part.
const LinkPrefix = "demes://join#"

// PutLink returns the text of an invite link.
func PutLink(l *Link) string {
	short := proto.CloneOf(l)
	short.Contacts = packAddresses(l.GetContacts())
	return LinkPrefix + base64.RawURLEncoding.EncodeToString(Marshal(short))
}

// GetLink reads an invite link. It ignores spaces and line breaks, which mail programs
// insert.
func GetLink(text string) (*Link, error) {
	text = strings.Join(strings.Fields(text), "")
	rest, ok := strings.CutPrefix(text, LinkPrefix)
	if !ok || len(rest) > MaxJoinAsk {
		return nil, demes.Problem(demes.CodeLinkMalformed, "This is not an invite link",
			"An invite link begins with "+LinkPrefix+". Ask for the link again and paste it whole.")
	}
	raw, err := base64.RawURLEncoding.DecodeString(rest)
	l := &Link{}
	if err == nil {
		err = Unmarshal(raw, l)
	}
	hasKeys := len(l.GetChat()) == 32 && len(l.GetAccount()) == 32 && len(l.GetSecret()) == 16
	if err != nil || !hasKeys || len(l.GetContacts()) == 0 {
		return nil, demes.Problem(demes.CodeLinkMalformed, "This invite link is damaged",
			"Part of it is missing. Ask for the link again and paste it whole.")
	}
	unpackAddresses(l.GetContacts())
	return l, nil
}

// IsLocal reports whether an IP address belongs to this machine or a private network.
func IsLocal(address string) bool {
	host, _, err := net.SplitHostPort(address)
	if err != nil {
		host = address
	}
	ip := net.ParseIP(host)
	if ip == nil {
		return false
	}
	return ip.IsLoopback() || ip.IsPrivate() || ip.IsLinkLocalUnicast()
}
