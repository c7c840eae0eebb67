package wire

import (
	"crypto/ed25519"
	"crypto/hpke"
	"fmt"
	"slices"
	"strings"

	"google.golang.org/protobuf/proto"

	"github.com/demes-chat/demes"
)

// Limits of mailboxes (spec/mail.md#mailboxes).
const (
	WeekMs      = 7 * 24 * 3_600_000
	SecretWeeks = 3 // for which a device keeps the secret of a box
	maxRelayURL = 200

	enclosureInfo = "demes enclosure"
)

// ValidRelays reports whether addresses can be those of a mailbox. Whoever dials one checks it further.
func ValidRelays(urls []string) bool {
	return len(urls) <= demes.MaxRelays && !slices.ContainsFunc(urls, func(url string) bool {
		isWebSocket := strings.HasPrefix(url, "wss://") || strings.HasPrefix(url, "ws://")
		return len(url) > maxRelayURL || !isWebSocket || strings.ContainsFunc(url, func(r rune) bool { return r <= ' ' || r > '~' })
	})
}

// ValidMailbox reports whether a box is well-formed.
func ValidMailbox(m *Mailbox) bool {
	return ValidRelays(m.GetRelays()) && len(m.GetSecret()) == 32
}

// SparesOf returns the spare relays of a box, or nil if they are malformed. They do not make the box invalid,
// so that stored logs keep their meaning.
func SparesOf(m *Mailbox) []string {
	if len(m.GetRelays()) == 0 || !ValidRelays(m.GetSpares()) {
		return nil
	}
	return m.GetSpares()
}

// NextSecret returns the secret of a box in the following week.
func NextSecret(secret demes.Hash) demes.Hash {
	return demes.Sum(slices.Concat([]byte("DeMes 1 next week\x00"), secret[:]))
}

// AnnexSecret returns the secret under which a box has what is for one device alone (spec/mail.md#annexes).
func AnnexSecret(secret demes.Hash, reader demes.DeviceID) demes.Hash {
	return demes.Sum([]byte("DeMes 1 annex\x00"), secret[:], reader[:])
}

// AnnexSecrets returns the AnnexSecret for each of some secrets.
func AnnexSecrets(secrets []demes.Hash, reader demes.DeviceID) (all []demes.Hash) {
	for _, secret := range secrets {
		all = append(all, AnnexSecret(secret, reader))
	}
	return all
}

// InviteSecret returns the secret of the box in which guests ask to join by an invite.
func InviteSecret(chat demes.ChatID, inviteKey []byte) demes.Hash {
	return demes.Sum(slices.Concat([]byte("DeMes 1 invite box\x00"), chat[:], inviteKey))
}

// JoinSeed returns the seed of the key to which a guest's welcome and history are encrypted. secrets are
// those of its key package, as it stores them.
func JoinSeed(secrets []byte) []byte {
	seed := demes.Sum(slices.Concat([]byte("DeMes 1 join seed\x00"), secrets))
	return seed[:]
}

// SealLetter signs a letter.
func SealLetter(key ed25519.PrivateKey, body *LetterBody) []byte {
	raw := Marshal(body)
	return Marshal(&Letter{Body: raw, Device: key.Public().(ed25519.PublicKey), Signature: Sign(key, LabelLetter, raw)})
}

// OpenLetter checks a letter of a chat, and returns it with its signer.
func OpenLetter(raw []byte, chat demes.ChatID) (*LetterBody, demes.DeviceID, error) {
	m, body := &Letter{}, &LetterBody{}
	if Unmarshal(raw, m) != nil || !Verify(m.GetDevice(), LabelLetter, m.GetBody(), m.GetSignature()) {
		return nil, demes.DeviceID{}, fmt.Errorf("letter: %w", ErrSignature)
	}
	if Unmarshal(m.GetBody(), body) != nil || demes.ChatID(HashOf(body.GetChat())) != chat {
		return nil, demes.DeviceID{}, fmt.Errorf("letter: %w", ErrInvalid)
	}
	return body, Device(m.GetDevice()), nil
}

// Enclose encrypts a message to the public key in a mailbox request.
func Enclose(key []byte, m proto.Message) (*Enclosure, error) {
	sealed, err := SealEnvelope(key, enclosureInfo, Marshal(m))
	sum := demes.Sum(key)
	return &Enclosure{KeyHash: sum[:], Sealed: sealed}, err
}

// Label returns an enclosure without its contents. It tells the other members that the request is answered.
func (x *Enclosure) Label() *Enclosure {
	return &Enclosure{KeyHash: x.GetKeyHash(), From: x.GetFrom(), Rest: x.GetRest()}
}

// IsFor reports whether an enclosure is the response to the request with the given public key.
func (x *Enclosure) IsFor(key []byte) bool { return HashOf(x.GetKeyHash()) == demes.Sum(key) }

// Open decrypts an enclosure into m.
func (x *Enclosure) Open(key hpke.PrivateKey, m proto.Message) error {
	plain, err := OpenEnvelope(key, enclosureInfo, x.GetSealed())
	if err != nil {
		return fmt.Errorf("enclosure: %w", err)
	}
	return Unmarshal(plain, m)
}
