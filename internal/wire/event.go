package wire

import (
	"bytes"
	"crypto/ed25519"
	"fmt"
	"strings"
	"unicode"
	"unicode/utf8"

	"google.golang.org/protobuf/encoding/protowire"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/identity/signature"
)

// MaxAfter limits the dependencies of one event: one for each member that a chat may
// have.
const MaxAfter = 300

// Draft is an event before it is signed.
type Draft struct {
	Chat    demes.ChatID // zero for a found event
	ID      demes.EventID
	Kind    demes.Kind
	Prev    demes.Hash
	After   []demes.Mark // sorted by device
	Seen    demes.Head
	Lamport uint64
	SentAt  int64
	Content demes.Hash
	Payload []byte
}

// Seal signs a draft and returns the event (spec/wire.md#event).
func Seal(key ed25519.PrivateKey, d Draft) *demes.Event {
	e, _ := SealWith(key, d, func(demes.Hash) ([]byte, error) { return d.Payload, nil })
	return e
}

// SealWith signs a draft whose payload depends on the draft's context, because an
// encrypted payload names the event that it belongs to (spec/members.md#payloads).
func SealWith(key ed25519.PrivateKey, d Draft, payload func(context demes.Hash) ([]byte, error)) (*demes.Event, error) {
	e, err := Build(d, payload)
	if err == nil {
		SignEvents(key, e)
	}
	return e, err
}

// Build returns the unsigned event of a draft whose payload depends on the draft's context. Pass the event to
// SignEvents before it is stored or sent.
func Build(d Draft, payload func(context demes.Hash) ([]byte, error)) (*demes.Event, error) {
	body := &EventBody{
		Device: d.ID.Device[:], Seq: d.ID.Seq, Prev: d.Prev[:], Seen: PutHead(d.Seen), Lamport: d.Lamport,
		SentAtMs: d.SentAt, Kind: uint32(d.Kind),
	}
	if !d.Chat.IsZero() {
		body.Chat = d.Chat[:]
	}
	if d.Content != (demes.Hash{}) {
		body.ContentCommit = d.Content[:]
	}
	for _, m := range d.After {
		body.After = append(body.After, PutMark(m))
	}
	var err error
	if d.Payload, err = payload(demes.Sum(Marshal(body))); err != nil {
		return nil, fmt.Errorf("seal event %s: %w", d.ID, err)
	}
	payloadHash := demes.Sum(d.Payload)
	body.PayloadHash = payloadHash[:]
	raw := Marshal(body)
	e := &demes.Event{
		ID: d.ID, Chat: d.Chat, Kind: d.Kind, Prev: d.Prev, After: d.After, Seen: d.Seen, Lamport: d.Lamport,
		SentAt: d.SentAt, Hash: demes.Sum(raw), Content: d.Content, Body: raw, Payload: d.Payload,
	}
	if d.Chat.IsZero() {
		e.Chat = demes.ChatID(e.Hash)
	}
	return e, nil
}

// Numbers of fields in EventBody.
const (
	deviceField      = 2
	seqField         = 3
	payloadHashField = 10
)

// GuessID returns the id at the beginning of an event's body, without reading the rest. A crafted
// body can have another id, so use it only to find an event to compare with.
func GuessID(body []byte) (id demes.EventID) {
	for id.Seq == 0 {
		number, _, n := protowire.ConsumeField(body)
		if n < 0 {
			break
		}
		switch value := body[1:n]; number {
		case deviceField:
			device, _ := protowire.ConsumeBytes(value)
			id.Device = Device(device)
		case seqField:
			id.Seq, _ = protowire.ConsumeVarint(value)
		}
		body = body[n:]
	}
	return id
}

// Context returns the hash of an event's body without its payload hash. It is the
// authenticated data of the encrypted payload (spec/members.md#payloads). The field is
// cut out of the signed bytes, so nothing is encoded again. It returns an error if the
// body cannot be read.
func Context(e *demes.Event) (demes.Hash, error) {
	rest, kept := e.Body, make([]byte, 0, len(e.Body))
	for len(rest) > 0 {
		number, _, n := protowire.ConsumeField(rest)
		if n < 0 {
			return demes.Hash{}, fmt.Errorf("context of %s: %w", e.ID, ErrMalformed)
		}
		if number != payloadHashField {
			kept = append(kept, rest[:n]...)
		}
		rest = rest[n:]
	}
	return demes.Sum(kept), nil
}

// PutEvent returns an event as a message, with the bytes that were signed.
func PutEvent(e *demes.Event) *Event {
	return &Event{Body: e.Body, Signature: e.Signature, Payload: e.Payload}
}

// OpenEvent reads an event from a peer and checks its form, limits, signature and
// payload hash. It does not check its place in a log.
func OpenEvent(e *Event) (*demes.Event, error) {
	event, err := ReadEvent(e)
	if err != nil {
		return nil, err
	}
	if err := CheckSignature(event); err != nil {
		return nil, err
	}
	return event, nil
}

// OpenBody reads an event without its payload, and checks the author's signature.
func OpenBody(body, signature []byte) (*demes.Event, error) {
	event, err := ReadBody(body, signature)
	if err != nil {
		return nil, err
	}
	if err := CheckSignature(event); err != nil {
		return nil, err
	}
	return event, nil
}

// ReadBody reads an event without its payload. It does not check the signature.
func ReadBody(body, signature []byte) (*demes.Event, error) {
	signed := &EventBody{}
	if len(body) > demes.MaxEventBody {
		return nil, fmt.Errorf("event body of %d bytes: %w", len(body), ErrTooLarge)
	}
	if err := Unmarshal(body, signed); err != nil {
		return nil, err
	}
	event, err := readBody(signed)
	if err != nil {
		return nil, err
	}
	event.Body, event.Signature, event.Hash = body, signature, demes.Sum(body)
	return event, nil
}

// CheckSignature checks the signature of an event that ReadEvent or ReadBody has read.
func CheckSignature(e *demes.Event) error {
	if !signedEvent(e).Valid() {
		return fmt.Errorf("event %s: %w", e.ID, ErrSignature)
	}
	return nil
}

// CheckSignatures verifies the signatures of many events in batches, at a fraction of the cost. errs is in the
// order of the events. checked is how many signatures that took. parallel may be nil (see signature.Check).
func CheckSignatures(events []*demes.Event, parallel func(n int, f func(int))) (errs []error, checked int) {
	var all []signature.Signed
	packed := make([]int, len(events)) // in all
	last := map[demes.DeviceID]int{}   // the same for each author's last event
	for i, e := range events {
		s := signedEvent(e)
		at, seen := last[e.ID.Device]
		if !seen || !bytes.Equal(s.Signature, all[at].Signature) || !bytes.Equal(s.Message, all[at].Message) {
			at, all = len(all), append(all, s)
		}
		packed[i], last[e.ID.Device] = at, at
	}
	valid := signature.Check(all, parallel)
	errs = make([]error, len(events))
	for i, at := range packed {
		if !valid[at] {
			errs[i] = fmt.Errorf("event %s: %w", events[i].ID, ErrSignature)
		}
	}
	return errs, len(all)
}

// ReadEvent reads an event without checking its signature. Use it for events that this
// device has checked before.
func ReadEvent(e *Event) (*demes.Event, error) { return readEvent(e, neverDropped) }

// ReadStoredEvent reads an event that this device has checked and stored under a checksum. It hashes only the body.
func ReadStoredEvent(e *Event) (*demes.Event, error) { return readEvent(e, unchecked) }

// payloadCheck says which payloads readEvent compares with the signed hash.
type payloadCheck int

const (
	neverDropped payloadCheck = iota
	mayBeDropped
	unchecked
)

func readEvent(e *Event, check payloadCheck) (*demes.Event, error) {
	if len(e.GetBody()) > demes.MaxEventBody {
		return nil, fmt.Errorf("event body of %d bytes: %w", len(e.GetBody()), ErrTooLarge)
	}
	body := &EventBody{}
	if err := Unmarshal(e.GetBody(), body); err != nil {
		return nil, err
	}
	event, err := readBody(body)
	if err != nil {
		return nil, err
	}
	event.Body, event.Signature, event.Payload = e.GetBody(), e.GetSignature(), e.GetPayload()
	event.Hash = demes.Sum(event.Body)
	if event.Kind == demes.KindFound {
		event.Chat = demes.ChatID(event.Hash)
	}
	if len(event.Payload) > payloadLimit(event) {
		return nil, fmt.Errorf("payload of %d bytes: %w", len(event.Payload), ErrTooLarge)
	}
	dropped := check == mayBeDropped && len(event.Payload) == 0 && event.Kind.HasContent()
	if check != unchecked && !dropped && demes.Sum(event.Payload) != HashOf(body.GetPayloadHash()) {
		return nil, fmt.Errorf("payload of %s is not the signed one: %w", event.ID, ErrMalformed)
	}
	return event, nil
}

func readBody(body *EventBody) (*demes.Event, error) {
	e := &demes.Event{
		ID:   demes.EventID{Device: Device(body.GetDevice()), Seq: body.GetSeq()},
		Kind: demes.Kind(body.GetKind()), Prev: HashOf(body.GetPrev()), Seen: GetHead(body.GetSeen()),
		Lamport: body.GetLamport(), SentAt: body.GetSentAtMs(), Content: HashOf(body.GetContentCommit()),
	}
	chat, ok := Bytes32(body.GetChat())
	if found := e.Kind == demes.KindFound; found == ok || (found && len(body.GetChat()) != 0) {
		return nil, fmt.Errorf("event names no chat: %w", ErrMalformed)
	}
	e.Chat = demes.ChatID(chat)
	if e.ID.Device.IsZero() || e.ID.Seq == 0 || len(body.GetAfter()) > MaxAfter {
		return nil, fmt.Errorf("event without author, without seq or after too many: %w", ErrMalformed)
	}
	if (e.ID.Seq == 1) != (e.Prev == demes.Hash{}) && e.ID.Seq == 1 {
		return nil, fmt.Errorf("first event names a predecessor: %w", ErrMalformed)
	}
	for i, m := range body.GetAfter() {
		mark := GetMark(m)
		if mark.Device.IsZero() || mark.Seq == 0 || mark.Device == e.ID.Device {
			return nil, fmt.Errorf("mark names nobody, nothing or the author: %w", ErrMalformed)
		}
		if i > 0 && e.After[i-1].Device.Compare(mark.Device) >= 0 {
			return nil, fmt.Errorf("marks are not sorted: %w", ErrMalformed)
		}
		e.After = append(e.After, mark)
	}
	return e, nil
}

// payloadLimit returns the maximum size of an event's payload, in bytes.
func payloadLimit(e *demes.Event) int {
	switch e.Kind {
	case demes.KindMessage, demes.KindAmend:
		if IsRestricted(e.Payload) {
			return demes.MaxMessagePayload + MaxRestriction
		}
		return demes.MaxMessagePayload
	case demes.KindFound:
		return demes.MaxCommitPayload
	case demes.KindCommit:
		return demes.MaxLargeCommitPayload
	}
	return demes.MaxOtherPayload
}

// PutContent returns the plaintext of an encrypted payload, and its content_commit. The
// salt keeps others from guessing the content from the commitment.
func PutContent(salt [16]byte, content *MessageContent) (plain []byte, commit demes.Hash) {
	sealed := &Message{Salt: salt[:]}
	for _, f := range Files(content) {
		sum := demes.Sum(f.GetKey())
		sealed.FileKeys, f.Key, f.KeyHash = append(sealed.GetFileKeys(), f.GetKey()), nil, sum[:]
	}
	sealed.Content = Marshal(content)
	attachFileKeys(content, sealed)
	return Marshal(sealed), demes.Sum(salt[:], sealed.GetContent())
}

// readContent reads a plaintext without checking what it says.
func readContent(plain []byte) (*MessageContent, error) {
	sealed := &Message{}
	if err := Unmarshal(plain, sealed); err != nil {
		return nil, err
	}
	return contentOf(sealed)
}

func contentOf(sealed *Message) (*MessageContent, error) {
	content := &MessageContent{}
	if err := unmarshal(sealed.GetContent(), content, true); err != nil { // for HasNewer
		return nil, err
	}
	attachFileKeys(content, sealed)
	return content, nil
}

// attachFileKeys sets the key of each file in content from sealed, if it matches the file's key hash. A file
// without its key can be shown, but not opened.
func attachFileKeys(content *MessageContent, sealed *Message) {
	for i, f := range Files(content) {
		f.Key = nil
		if i < len(sealed.GetFileKeys()) && demes.Sum(sealed.GetFileKeys()[i]) == HashOf(f.GetKeyHash()) {
			f.Key = sealed.GetFileKeys()[i]
		}
	}
}

// WithoutKeys returns a plaintext without the keys of its files. It still proves what the
// message says.
func WithoutKeys(plain []byte) []byte {
	sealed := &Message{}
	if len(plain) <= 1 || Unmarshal(plain, sealed) != nil {
		return plain
	}
	sealed.FileKeys = nil
	return Marshal(sealed)
}

// Commitment returns the content_commit of a plaintext.
func Commitment(plain []byte) (demes.Hash, error) {
	sealed := &Message{}
	if err := Unmarshal(plain, sealed); err != nil {
		return demes.Hash{}, err
	}
	return commitmentOf(sealed)
}

func commitmentOf(sealed *Message) (demes.Hash, error) {
	if len(sealed.GetSalt()) != 16 {
		return demes.Hash{}, fmt.Errorf("salt of %d bytes: %w", len(sealed.GetSalt()), ErrMalformed)
	}
	return demes.Sum(sealed.GetSalt(), sealed.GetContent()), nil
}

// OpenContent reads the content of an event from its plaintext. It checks it against the
// commitment that the event's author signed, and checks that it fits the event's kind. If it says
// nothing but what a newer release knows, it is returned with ErrNewer.
func OpenContent(e *demes.Event, plain []byte) (*MessageContent, error) {
	sealed := &Message{}
	if err := Unmarshal(plain, sealed); err != nil {
		return nil, err
	}
	commit, err := commitmentOf(sealed)
	if err != nil {
		return nil, err
	}
	if commit != e.Content {
		return nil, fmt.Errorf("content of %s is not the committed one: %w", e.ID, ErrMalformed)
	}
	content, err := contentOf(sealed)
	if err != nil {
		return nil, err
	}
	if isOnlyNewer(e.Kind, content) {
		return content, ErrNewer
	}
	if e.Kind == demes.KindAmend {
		return content, checkAmend(content.GetAmend())
	}
	if err := checkActivity(content.GetActivity()); err != nil {
		return content, err
	}
	if content.GetActivity().GetApp() != nil && content.GetFile() == nil {
		return content, fmt.Errorf("an app without its archive: %w", ErrMalformed)
	}
	if content.GetFile() != nil {
		return content, CheckFiles(content)
	}
	return content, checkText(content.GetText())
}

// isOnlyNewer reports whether a content has an unknown part in place of all that its kind of event
// can say. So whatever is stored of it holds nothing that this program would use unchecked.
func isOnlyNewer(kind demes.Kind, c *MessageContent) bool {
	noMessage := c.GetText() == "" && c.GetFile() == nil && c.GetActivity().GetKind() == nil
	saysNothing := noMessage && c.GetAmend().GetKind() == nil
	return saysNothing && (HasNewer(c) || !kind.HasContent())
}

// TextIn returns the text of a stored content: that of a message, or the new text of an edit.
// It is empty for everything else.
func TextIn(plain []byte) string {
	content := readStored(plain)
	return TextOf(content) + content.GetAmend().GetEdit()
}

// SearchableIn returns what a search can find in a stored content: the results of TextIn and NamesIn, and the
// options of its poll, one on each line.
func SearchableIn(plain []byte) (text, names, options string) {
	content := readStored(plain)
	text = TextOf(content) + content.GetAmend().GetEdit()
	if len(Files(content)) > 0 {
		names = NamesIn(plain)
	}
	return text, names, strings.Join(content.GetActivity().GetPoll().GetOptions(), "\n")
}

// readStored decodes a content that was validated before it was stored; nil if it is a tombstone.
func readStored(plain []byte) *MessageContent {
	if len(plain) <= 1 {
		return nil
	}
	content, _ := readContent(plain)
	return content
}

func checkText(text string) error {
	if text == "" || len(text) > demes.MaxText || !utf8.ValidString(text) {
		return fmt.Errorf("text of %d bytes: %w", len(text), ErrMalformed)
	}
	return nil
}

// checkAmend checks the form of an amend. The chat decides whether its author may do it.
func checkAmend(a *Amend) error {
	target := GetRef(a.GetTarget())
	_, titles := a.GetKind().(*Amend_Title)
	if titles != target.Device.IsZero() || !titles && target.Seq == 0 {
		return fmt.Errorf("amend of nothing: %w", ErrMalformed)
	}
	if a.GetBoard() != nil {
		return checkBoard(a)
	}
	switch kind := a.GetKind().(type) {
	case *Amend_Edit:
		return checkText(kind.Edit)
	case *Amend_React:
		return checkEmoji(kind.React)
	case *Amend_Unreact:
		return checkEmoji(kind.Unreact)
	case *Amend_Delete:
		return nil
	case *Amend_Action:
		return checkAction(kind.Action)
	case *Amend_Title:
		if ValidTitle(kind.Title) {
			return nil
		}
	}
	return fmt.Errorf("amend: %w", ErrMalformed)
}

// MaxEmoji is the maximum length of a reaction, in bytes. The longest emoji in use
// consist of ten code points.
const MaxEmoji = 48

// ValidEmoji reports whether a reaction may be shown. It must be short, on one line, and
// must not begin with a letter, digit, space or combining mark.
func ValidEmoji(text string) bool {
	first, _ := utf8.DecodeRuneInString(text)
	isShortLine := len(text) <= MaxEmoji && validLine(text, MaxEmoji)
	isAlphanumeric := unicode.IsLetter(first) || unicode.IsDigit(first)
	isInvisible := unicode.IsSpace(first) || unicode.IsMark(first) || unicode.Is(unicode.Cf, first)
	startsWithSymbol := first > 0x7f && !isAlphanumeric && !isInvisible
	return isShortLine && startsWithSymbol
}

func checkEmoji(text string) error {
	if !ValidEmoji(text) {
		return fmt.Errorf("reaction: %w", ErrMalformed)
	}
	return nil
}

// PutRef encodes an event id.
func PutRef(id demes.EventID) *EventRef { return &EventRef{Device: id.Device[:], Seq: id.Seq} }

// GetRef decodes an event id. It returns the zero id for nil or a malformed one.
func GetRef(r *EventRef) demes.EventID {
	return demes.EventID{Device: Device(r.GetDevice()), Seq: r.GetSeq()}
}
