package transcript

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/wire"
)

// The entries prove who said what, and in which order. Two things they do not prove: which of
// them had no effect, because that follows from rights that may come from long before, and how
// the messages are numbered. Members who hold the chat know both, and sign it with the rest.

// maxSigned limits the signatures in one file: one for each device of the largest chat.
const maxSigned = 256

// Signature is a member's wire.Confirmation of the whole file.
type Signature struct {
	Device    []byte `json:"device"`
	Body      []byte `json:"body"`
	Signature []byte `json:"signature"`
}

// Signer has signed that nothing in the file is missing or changed.
type Signer struct {
	Name    string
	Account string // empty if the file does not prove it
	At      time.Time
	Changes bool // also that the changes are true and complete; the first releases cannot sign that
}

// NextEffect returns the running hash over which entries had an effect.
func NextEffect(prev demes.Hash, void string) demes.Hash {
	had := byte(1)
	if void != "" {
		had = 0
	}
	return demes.Sum(prev[:], []byte{had})
}

// Part returns the request by which members confirm the transcript's range of the log.
func (m *Transcript) Part() *wire.ConfirmAsk {
	last := demes.Head{Line: m.line, Index: m.index, Hash: m.hashes[len(m.hashes)-1]}
	after := demes.Head{Line: m.After.Generation, Index: m.After.Index, Hash: m.hashes[0]}
	return &wire.ConfirmAsk{After: wire.PutHead(after), Last: wire.PutHead(last), Changes: HashChanges(m.Changes)}
}

// Sign adds a member's signature to the file, if it is one of the same entries.
func (m *Transcript) Sign(c *wire.Confirmation) error {
	s := Signature{Device: c.GetDevice(), Body: c.GetBody(), Signature: c.GetSignature()}
	if err := m.readSignature(s); err != nil {
		return err
	}
	m.Signed = append(m.Signed, s)
	return nil
}

// readSignatures ends every verification. It checks the queued signatures of the entries, and those of the file.
func (m *Transcript) readSignatures() error {
	if err := m.unchecked.check(); err != nil {
		return err
	}
	if len(m.Signed) > maxSigned {
		return errors.New("it has too many signatures")
	}
	for _, s := range m.Signed {
		if err := m.readSignature(s); err != nil {
			return err
		}
	}
	return nil
}

// readSignature verifies that a member's confirmation covers exactly the transcript's entries, and records the
// signer.
func (m *Transcript) readSignature(s Signature) error {
	body, device, err := wire.OpenConfirmation(&wire.Confirmation{Device: s.Device, Body: s.Body, Signature: s.Signature})
	if err != nil {
		return errors.New("a signature is forged")
	}
	part := m.Part()
	if wire.GetHead(body.GetAfter()) == wire.GetHead(part.GetAfter()) && body.GetLast().GetIndex() > m.index {
		return fmt.Errorf("its end is missing: %s has signed more entries", m.name(device))
	}
	sameChat := demes.ChatID(wire.HashOf(body.GetChat())) == m.chat
	sameRange := wire.GetHead(body.GetAfter()) == wire.GetHead(part.GetAfter()) && wire.GetHead(body.GetLast()) == wire.GetHead(part.GetLast())
	sameOutcome := body.GetPosition() == m.position && wire.HashOf(body.GetEffects()) == m.effects
	if !sameChat || !sameRange || !sameOutcome {
		return fmt.Errorf("%s has signed something else", m.name(device))
	}
	changes := len(body.GetChanges()) > 0
	if changes && !m.hasChanges(body.GetChanges()) {
		return fmt.Errorf("%s has signed other changes", m.name(device))
	}
	signer := Signer{Name: m.name(device), At: time.UnixMilli(body.GetSignedAtMs()).UTC(), Changes: changes}
	if account, known := m.Accounts[device]; known {
		signer.Account = account.String()
	}
	if at := slices.IndexFunc(m.Signers, func(other Signer) bool { return other.Name == signer.Name && other.Account == signer.Account }); at >= 0 {
		m.Signers[at].Changes = m.Signers[at].Changes || changes
		return nil // another device of the same person
	}
	m.Signers = append(m.Signers, signer)
	return nil
}

// Unproven returns how many entries the file marks as void (without effect), if no member's signature confirms
// that.
func (m *Transcript) Unproven() int {
	if len(m.Signers) > 0 {
		return 0
	}
	return m.voids
}
