// Package transcript writes a part of a chat as a file that proves itself, and checks such files
// without an account.
//
// The file has every entry of the log from one message to another. The running hash joins them,
// so nothing can be left out or moved. Each event has its author's signature, and names the
// hash of the log that its author had seen: later messages vouch for earlier ones. A text stands
// in the file with the salt that its author's signature commits to. Without both, a message is
// blacked out, and all the rest still proves itself.
//
// Members who are online when the file is made can sign the whole part: see confirm.go.
//
// What the chat shows besides its log is in the file without proof: see statements.go and archive.go.
// An archive can have pages by month in place of one page: see pages.go.
//
// What people read in the file is computed from the proof. Verify computes it again and compares
// the two, so the text cannot say one thing and the proof another. It overlooks only what saving
// does to a file and no reader sees: see lines.go and page.go.
package transcript

import (
	"cmp"
	"encoding/hex"
	"errors"
	"fmt"
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/ledger"
	"github.com/demes-chat/demes/internal/wire"
)

// MaxEntries limits the entries of one file, and with that the memory for what they show.
const MaxEntries = 1_000_000

// Format is the file version that every release verifies. A file that needs more fields gets the next version:
// earlier releases then ask for an update, and do not report it as altered.
const (
	Format       = 1
	formatFull   = 2
	formatStated = 3 // with statements, or a message that shares an import
	formatPages  = 4 // the proof of an archive with pages by month
	formatMarks2 = 5 // likewise, with a text that needs richtext.Version2
	formatMarks3 = 6 // likewise, with a text that needs richtext.Version3, or a covered file
	newestFormat = formatMarks3
)

// Proof is an entry of the log, as it was signed.
type Proof struct {
	Line      uint64 `json:"line"`
	LogMs     int64  `json:"log_ms"`
	Void      string `json:"void,omitempty"`   // why it had no effect
	Device    []byte `json:"device,omitempty"` // of a record's author; missing for an event
	Body      []byte `json:"body"`
	Signature []byte `json:"signature"`
	Plain     []byte `json:"plain,omitempty"` // what an encrypted event says, with its salt
	// Payload is that of an event that is not encrypted, where ShowsPayload says so.
	Payload []byte `json:"payload,omitempty"`
	// Original stands in for the content of a message that was edited.
	Original *Original `json:"original,omitempty"`
	// Changes are the lines that the entry has in the chat: see changes.go.
	Changes []demes.ChangeView `json:"changes,omitempty"`
}

// Person is a device in the file. Its name is not proven. The certificate proves the account;
// it is missing for a former device that the file's maker never saw as a member.
type Person struct {
	Device string `json:"device"`
	Name   string `json:"name"`
	Cert   []byte `json:"cert,omitempty"`
}

// Header says where the part of the chat begins. The title is not proven.
type Header struct {
	Format   int            `json:"demes_minutes"`
	Chat     string         `json:"chat"`
	Title    string         `json:"title"`
	After    demes.HeadView `json:"after"`    // the entry before the first
	Position uint64         `json:"position"` // of the last message before
	People   []Person       `json:"people"`
	Signed   []Signature    `json:"signed,omitempty"`

	// Last is the position of the last message that is shown, if entries follow it that change the part. 0: all are shown.
	Last      uint64    `json:"last,omitempty"`
	Unsettled Unsettled `json:"unsettled,omitzero"`
	Beyond    int       `json:"beyond,omitempty"` // changes of the part that are too far behind it for one file
	Unsigned  []Absent  `json:"unsigned,omitempty"`
	Locale    *Locale   `json:"locale,omitempty"` // of the pages
}

func (h *Header) hasPages() bool { return h.Format >= formatPages }

// fitsFormat reports whether a header uses only the fields that its format version defines.
func (h *Header) fitsFormat() bool {
	if h.hasPages() || h.Locale != nil {
		return h.hasPages() && h.Locale != nil
	}
	if h.Format == formatFull || h.Format == formatStated {
		return true
	}
	return h.Format == Format && h.Last == 0 && len(h.Gaps()) == 0
}

// Part says which messages a file has, by their numbers. What is 0 is no bound.
type Part struct {
	From, To uint64
	Hide     []uint64 // messages to black out
	Signed   bool     // by the members who are online
}

// Transcript is the verified content of a file.
type Transcript struct {
	Header
	Messages []*Message
	Changes  []demes.ChangeView
	Accounts map[demes.DeviceID]demes.AccountID
	Names    map[demes.DeviceID]string
	Vouched  map[demes.DeviceID]uint64 // up to which message each author has signed the order
	Signers  []Signer

	stated          statements
	unchecked       signatureQueue // empty once readSignatures has succeeded
	sharesImport    bool           // some message does
	showsMore       bool           // than Format can
	hasNewer        bool           // some content is genuine, and a newer release may show more of it
	chat            demes.ChatID
	index, position uint64
	line            uint64 // of the last entry
	effects         demes.Hash
	hashes          []demes.Hash // of the log after each entry, from After on
	ids             map[demes.EventID]*Message
	upTo            []uint64 // the last message at each of the hashes
	rows            []row    // what each entry shows
	voids           int      // entries that are said to have had no effect
	size            int64    // of the proofs, in bytes
	proofs          Proofs   // nil: they were not kept
}

// row is what an entry shows.
type row struct {
	message *Message
	changes []demes.ChangeView
}

// Read verifies a part of a chat.
func Read(h Header, entries []Proof) (*Transcript, error) {
	if len(entries) > MaxEntries {
		return nil, errors.New("it has too many entries")
	}
	m, err := begin(h)
	if err != nil {
		return nil, err
	}
	for _, p := range entries {
		if err := m.appendEntry(p); err != nil {
			return nil, err
		}
	}
	m.proofs = listed(entries)
	return m, m.readSignatures()
}

// begin verifies a header, and returns a transcript without entries.
func begin(h Header) (*Transcript, error) {
	m := &Transcript{
		Header: h, Accounts: map[demes.DeviceID]demes.AccountID{}, Names: map[demes.DeviceID]string{},
		Vouched: map[demes.DeviceID]uint64{}, ids: map[demes.EventID]*Message{},
		index: h.After.Index, line: h.After.Generation, position: h.Position, upTo: []uint64{h.Position},
	}
	start, err := hex.DecodeString(h.After.Hash)
	chat, bad := demes.ParseChatID(h.Chat)
	parsed := err == nil && bad == nil && len(start) == len(demes.Hash{})
	if !parsed || !h.fitsFormat() {
		return nil, errors.New("the beginning of the file is damaged")
	}
	m.chat, m.hashes = chat, []demes.Hash{demes.Hash(start)}
	for _, person := range h.People {
		if err := m.addPerson(person); err != nil {
			return nil, err
		}
	}
	return m, nil
}

// appendEntry verifies the next log entry and adds its row to the transcript.
func (m *Transcript) appendEntry(p Proof) error {
	if len(m.rows) == MaxEntries {
		return ErrTooLarge
	}
	m.rows = append(m.rows, row{changes: p.Changes})
	if err := m.verifyEntry(&p); err != nil {
		return cmp.Or(m.unchecked.check(), fmt.Errorf("entry %d: %w", m.index, err))
	}
	m.size += int64(len(p.Body) + len(p.Signature) + len(p.Plain) + len(p.Payload))
	if p.Void != "" {
		m.voids++
	}
	return m.unchecked.checkIfFull()
}

// addPerson records the name of a person in the header and, if there is a certificate, verifies it and records the
// account.
func (m *Transcript) addPerson(p Person) error {
	device, err := demes.ParseDeviceID(p.Device)
	if err != nil {
		return errors.New("a person in the file is damaged")
	}
	m.Names[device] = p.Name
	if len(p.Cert) == 0 {
		return nil
	}
	cert := &wire.DeviceCert{}
	if err := wire.Unmarshal(p.Cert, cert); err != nil {
		return fmt.Errorf("the certificate of %s is damaged", p.Name)
	}
	if !m.recordCert(cert, device) {
		return fmt.Errorf("the certificate of %s is forged", p.Name)
	}
	return nil
}

// recordCert records the account of a device, and reports whether cert is a valid certificate of that device.
func (m *Transcript) recordCert(cert *wire.DeviceCert, device demes.DeviceID) bool {
	of, account, err := wire.OpenCert(cert)
	if err != nil || of != device {
		return false
	}
	m.Accounts[device] = account
	return true
}

// verifyEntry verifies the next log entry, and applies it to the transcript's messages and changes. It only queues
// an event's signature.
func (m *Transcript) verifyEntry(p *Proof) error {
	m.index++
	if len(p.Device) > 0 {
		record, _, err := wire.OpenRecord(&wire.Record{Device: p.Device, Body: p.Body, Signature: p.Signature})
		signedForChat := err == nil && string(record.GetChat()) == string(m.chat[:])
		hasEventFields := len(p.Changes)+len(p.Payload) > 0 || p.Original != nil
		if !signedForChat || isEvent(p.Body) || hasEventFields {
			return errors.New("is not what its author signed")
		}
		if record.GetKind() == nil {
			return wire.ErrNewer
		}
		m.extendHashes(p)
		return nil
	}
	e, err := wire.ReadBody(p.Body, p.Signature)
	if err == nil && e.Kind == demes.KindFound {
		e.Chat = demes.ChatID(e.Hash) // the event that creates a chat cannot name it
	}
	if err != nil || e.Chat != m.chat {
		return errors.New("is not what its author signed")
	}
	m.unchecked.add(m.index, e)
	if err := m.checkSeenHead(e, p.Line); err != nil {
		return err
	}
	mayHaveOriginal := m.Format != Format && e.Kind == demes.KindMessage && len(p.Plain) == 0
	if p.Original != nil && !mayHaveOriginal {
		return errors.New("is not what its author signed")
	}
	if e.Kind == demes.KindMessage {
		m.message(e, p)
	} else if e.Kind == demes.KindAmend && p.Void == "" && len(p.Plain) > 0 {
		m.amend(e, p)
	}
	if len(p.Plain) > 0 {
		said, err := wire.OpenContent(e, p.Plain)
		if !wire.IsStorable(err) {
			return errors.New("has another text than its author signed")
		}
		m.hasNewer = m.hasNewer || err != nil || wire.HasNewer(said)
	}
	if err := m.verifyChanges(e, p); err != nil {
		return err
	}
	m.extendHashes(p)
	return nil
}

// isEvent reports whether a body is an event's. Signed as a record, it would hide a message.
func isEvent(body []byte) bool {
	e := &wire.EventBody{}
	return wire.Unmarshal(body, e) == nil && len(e.GetDevice()) > 0
}

// extendHashes extends the running hashes of the log and of its effects by one entry.
func (m *Transcript) extendHashes(p *Proof) {
	m.hashes = append(m.hashes, ledger.NextHash(m.hashes[len(m.hashes)-1], p.LogMs, demes.Sum(p.Body)))
	m.upTo = append(m.upTo, m.position)
	m.line, m.effects = p.Line, NextEffect(m.effects, p.Void)
}

// checkSeenHead verifies that the log in the file matches the head that an event's author had seen, and records
// how far the author thereby vouches for it.
func (m *Transcript) checkSeenHead(e *demes.Event, line uint64) error {
	if e.Seen.Line != line || e.Seen.Index < m.After.Index || e.Seen.Index >= m.index {
		return nil // from before the file begins, or from before the chat was continued
	}
	at := e.Seen.Index - m.After.Index
	if m.hashes[at] != e.Seen.Hash {
		return errors.New("its author had seen other messages before it: something was changed or left out")
	}
	m.Vouched[e.ID.Device] = max(m.Vouched[e.ID.Device], m.upTo[at])
	return nil
}

func (m *Transcript) name(d demes.DeviceID) string {
	if name := m.Names[d]; name != "" {
		return name
	}
	return d.Short()
}

// people returns the display names of the accounts that have voted in a poll.
func (m *Transcript) people(accounts []demes.AccountID) (out []string) {
	for _, account := range accounts {
		for _, d := range demes.SortedDevices(m.Accounts) {
			if m.Accounts[d] == account {
				out = append(out, m.name(d))
				break
			}
		}
	}
	return out
}

// Range returns the numbers of the first and the last message, and how many are blacked out or deleted.
func (m *Transcript) Range() (first, last uint64, hidden int) {
	for _, message := range m.Messages {
		first, last = cmp.Or(first, message.Position), max(last, message.Position)
		if message.Hidden {
			hidden++
		}
	}
	return first, last, hidden
}

// Witness has signed what the log was up to a message, by writing after it.
type Witness struct {
	Name     string
	Account  string // empty if the file does not prove it
	Position uint64
}

// Witnesses returns the authors with what they have signed, the latest first.
func (m *Transcript) Witnesses() (out []Witness) {
	for _, d := range demes.SortedDevices(m.Vouched) {
		w := Witness{Name: m.name(d), Position: min(m.Vouched[d], cmp.Or(m.Last, m.position))}
		if account, known := m.Accounts[d]; known {
			w.Account = account.String()
		}
		out = append(out, w)
	}
	slices.SortStableFunc(out, func(a, b Witness) int { return cmp.Compare(b.Position, a.Position) })
	named := map[string]bool{} // a person's other devices add nothing
	return slices.DeleteFunc(out, func(w Witness) bool {
		again := named[w.Account]
		named[w.Account] = w.Account != ""
		return again
	})
}
