package ledgertest

import (
	"bytes"
	"crypto/ed25519"
	"fmt"
	"testing"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/ledger"
	"github.com/demes-chat/demes/internal/wire"
	"github.com/demes-chat/demes/mls"
)

// Founding creates an MLS group whose only member is the given author. It returns the group and the payload of the
// chat's genesis event.
func Founding(t testing.TB, by *Author, suite mls.Suite, policy mls.Policy) (*mls.Group, *wire.Found) {
	t.Helper()
	nonce := []byte("sixteen bytes...")
	group, err := mls.Create(nonce, KeyPackage(t, by.Profile(t, suite, nonce)), policy)
	if err != nil {
		t.Fatal(err)
	}
	info, err := group.GroupInfo(true)
	if err != nil {
		t.Fatal(err)
	}
	return group, &wire.Found{
		Format: ledger.Format, Title: "a chat", Suite: uint32(suite), Cert: by.Cert(), Name: by.Name, Nonce: nonce, Mls: info,
	}
}

// Script builds the log of a test chat entry by entry. Each member has its own MLS group state, which follows the
// log, so the MLS commits are real.
type Script struct {
	T        testing.TB
	Suite    mls.Suite
	Chat     demes.ChatID
	State    *ledger.State                         // after the log so far
	A        []*Author                             // the authors: A[0] is the founder
	Now      int64                                 // the timestamp of the next entry
	Slot     uint64                                // of the last entry
	Log      []ledger.Entry                        // the entries that were consumed
	Tried    []ledger.Entry                        // all entries passed to Apply, consumed or not
	Groups   map[demes.DeviceID]*mls.Group         // by member device
	packages map[demes.Hash]*mls.KeyPackageSecrets // by the hash that a join request names
}

// AtEnd is a hook that is called with every Script when its test ends.
var AtEnd = func(*Script) {}

// NewScript returns a builder for the log of a new test chat. Author 0 is the founder, and n more authors exist
// but are not members yet.
func NewScript(t testing.TB, n uint64) *Script { return NewScriptIn(t, mls.X25519, n) }

// NewScriptIn returns a builder for the log of a new test chat that uses the given MLS cipher suite. Author 0 is
// the founder, and n more authors exist but are not members yet.
func NewScriptIn(t testing.TB, suite mls.Suite, n uint64) *Script {
	t.Helper()
	s := &Script{
		T: t, Suite: suite, Now: Start, Groups: map[demes.DeviceID]*mls.Group{}, packages: map[demes.Hash]*mls.KeyPackageSecrets{},
	}
	for i := range n + 1 {
		s.A = append(s.A, NewAuthor(i))
	}
	founder := s.A[0]
	group, payload := Founding(t, founder, suite, s.Policy())
	found := wire.Seal(founder.Key, wire.Draft{
		ID: demes.EventID{Device: founder.ID, Seq: 1}, Kind: demes.KindFound, Lamport: 1, SentAt: Start, Payload: wire.Marshal(payload),
	})
	s.Chat, s.State, s.Groups[founder.ID] = found.Chat, ledger.New(found.Chat), group
	founder.Seq, founder.Prev = 1, found.Hash
	entry := s.Entry(found)
	if out, void := s.State.Apply(entry); out != ledger.Consumed || void != "" {
		t.Fatalf("the found event: %s, void %q", out, void)
	}
	s.Log, s.Tried = append(s.Log, entry), append(s.Tried, entry)
	t.Cleanup(func() { AtEnd(s) })
	return s
}

// Policy returns the validation policy that members apply to MLS leaves.
func (s *Script) Policy() mls.Policy { return ledger.LeafPolicy(wire.Checker{}, &s.Chat) }

// Time returns s.Now, the timestamp of the next entry, as a time.Time.
func (s *Script) Time() time.Time { return time.UnixMilli(s.Now) }

// Draft returns an author's next event, to be signed.
func (s *Script) Draft(by *Author, kind demes.Kind, payload []byte) wire.Draft {
	return wire.Draft{
		Chat: s.State.Chat, ID: demes.EventID{Device: by.ID, Seq: by.Seq + 1}, Kind: kind, Prev: by.Prev, Seen: s.State.Head,
		Lamport: s.State.Lamport + 1, SentAt: s.Now, Payload: payload,
	}
}

// Write signs a draft and makes it its author's last event.
func (s *Script) Write(by *Author, d wire.Draft) *demes.Event {
	e := wire.Seal(by.Key, d)
	by.Seq, by.Prev = e.ID.Seq, e.Hash
	return e
}

// Entry wraps e in a log entry with the next Raft index, as if Raft had just committed it.
func (s *Script) Entry(e *demes.Event) ledger.Entry {
	s.Slot++
	return ledger.Entry{Line: s.State.Head.Line, Term: s.State.Term, Slot: s.Slot, LogMs: s.Now, Event: e}
}

// Apply applies the event e to the test chat, and fails the test unless the outcome is want. void is the expected
// rejection reason, or "" for none.
func (s *Script) Apply(e *demes.Event, want ledger.Outcome, void string) {
	s.T.Helper()
	s.ApplyEntry(s.Entry(e), want, void)
}

// ApplyEntry applies a log entry to the test chat, and fails the test unless it has the wanted outcome. void is
// the expected rejection reason, or "" for none.
func (s *Script) ApplyEntry(entry ledger.Entry, want ledger.Outcome, void string) {
	s.T.Helper()
	before := s.State.Encode()
	s.Tried = append(s.Tried, entry)
	got, reason := s.State.Apply(entry)
	if got != want || reason != void {
		s.T.Fatalf("%s: %s, void %q; want %s, %q", s.describe(entry), got, reason, want, void)
	}
	// An entry that does not enter the log must leave the state unchanged.
	if got == ledger.Consumed {
		s.Log = append(s.Log, entry)
	} else if !bytes.Equal(s.State.Encode(), before) {
		s.T.Fatal("an entry that was not consumed changed the state")
	}
}

// describe returns the kind and author of entry, for failure messages.
func (s *Script) describe(entry ledger.Entry) string {
	if entry.Event == nil {
		return "a record"
	}
	for _, a := range s.A {
		if a.ID == entry.Event.ID.Device {
			return fmt.Sprintf("event %d of %s (%s)", entry.Event.ID.Seq, a.Name, entry.Event.Kind)
		}
	}
	return fmt.Sprintf("event %s (%s)", entry.Event.ID, entry.Event.Kind)
}

// ApplyEvent signs the given author's next event and applies it to the test chat. void is the expected rejection
// reason, or "" for success; any other result fails the test.
func (s *Script) ApplyEvent(by *Author, kind demes.Kind, payload []byte, void string) {
	s.T.Helper()
	s.Apply(s.Write(by, s.Draft(by, kind, payload)), ledger.Consumed, void)
}

// ContentEvent returns the author's next event, signed and with content encrypted by MLS. kind selects a new
// message, or a change to one (edit, deletion or reaction).
func (s *Script) ContentEvent(by *Author, kind demes.Kind, content *wire.MessageContent) *demes.Event {
	s.T.Helper()
	plain, commit := wire.PutContent([16]byte{1}, content)
	d := s.Draft(by, kind, nil)
	d.Content = commit
	e, err := wire.SealWith(by.Key, d, func(context demes.Hash) ([]byte, error) {
		return s.Groups[by.ID].Send(plain, mls.Envelope{AuthenticatedData: context[:], PadTo: 256})
	})
	if err != nil {
		s.T.Fatal(err)
	}
	by.Seq, by.Prev = e.ID.Seq, e.Hash
	return e
}

// SendMessage encrypts a text message from the given author and applies it to the test chat. void is the expected
// rejection reason, or "" for success; any other result fails the test.
func (s *Script) SendMessage(by *Author, text, void string) {
	s.T.Helper()
	s.Apply(s.ContentEvent(by, demes.KindMessage, &wire.MessageContent{Text: text}), ledger.Consumed, void)
}

// Request returns a join request signed by the given author. invite is the invite's private key, or nil for a
// request without an invite.
func (s *Script) Request(of *Author, invite ed25519.PrivateKey) *wire.JoinRequest {
	s.T.Helper()
	return s.RequestWith(of, invite, func(*wire.JoinBody) {})
}

// RequestWith returns a join request signed by the given author. The callback change can modify its body before it
// is signed.
func (s *Script) RequestWith(of *Author, invite ed25519.PrivateKey, change func(b *wire.JoinBody)) *wire.JoinRequest {
	s.T.Helper()
	body := &wire.JoinBody{
		Chat: s.State.Chat[:], Cert: of.Cert(), Name: of.Name, Nonce: []byte{1}, NotAfterMs: s.Now + 3_600_000,
		KeyPackageHash: s.StoreKeyPackage(of.Profile(s.T, s.Suite, s.State.Chat[:])),
	}
	change(body)
	return wire.SealJoin(of.Key, invite, body)
}

// StoreKeyPackage creates an MLS key package for profile, stores its secrets in s and returns its hash.
func (s *Script) StoreKeyPackage(profile mls.Profile) []byte {
	s.T.Helper()
	secrets := KeyPackage(s.T, profile)
	sum := demes.Sum(secrets.KeyPackage.Bytes())
	s.packages[sum] = secrets
	return sum[:]
}

// KeyPackageOf returns the MLS key package that the join request r refers to, or nil if s did not create it.
func (s *Script) KeyPackageOf(r *wire.JoinRequest) *mls.KeyPackageSecrets {
	body := &wire.JoinBody{}
	if wire.Unmarshal(r.GetBody(), body) != nil {
		return nil
	}
	return s.packages[wire.HashOf(body.GetKeyPackageHash())]
}

// Add returns a membership change, for an MLS commit event, that adds the device of a join request.
func Add(r *wire.JoinRequest) *wire.Change {
	return &wire.Change{Kind: &wire.Change_Add{Add: r}}
}

// Remove returns a membership change, for an MLS commit event, that removes the device a.
func Remove(a *Author) *wire.Change {
	return &wire.Change{Kind: &wire.Change_Remove{Remove: a.ID[:]}}
}

// plan is a commit before it is signed. Its changes and its MLS commit agree until a test
// alters one of them.
type plan struct {
	by     *Author // whose event it is
	Group  *mls.Group
	Order  mls.Commit   // what the MLS commit does
	Commit *wire.Commit // what the event lists
	Data   []byte       // authenticated data of the MLS commit; nil: the right one
}

// PlanCommit prepares an unsigned MLS commit event in which the given author makes the membership changes. It adds
// a matching MLS proposal for each change that MLS can express.
func (s *Script) PlanCommit(by *Author, changes ...*wire.Change) *plan {
	s.T.Helper()
	p := &plan{by: by, Group: s.Groups[by.ID], Commit: &wire.Commit{Epoch: s.State.Epoch, Changes: changes}}
	profile := by.Profile(s.T, s.Suite, s.State.Chat[:])
	p.Order = mls.Commit{OmitTree: true, Profile: &profile}
	for _, change := range changes {
		switch kind := change.GetKind().(type) {
		case *wire.Change_Add:
			if secrets := s.KeyPackageOf(kind.Add); secrets != nil {
				p.Order.Add = append(p.Order.Add, secrets.KeyPackage)
			}
			body := &wire.JoinBody{}
			_ = wire.Unmarshal(kind.Add.GetBody(), body)
			s.PlanRemoval(p, wire.Device(body.GetReplaces()))
		case *wire.Change_Remove:
			s.PlanRemoval(p, wire.Device(kind.Remove))
		}
	}
	return p
}

// PlanRemoval adds a proposal to remove device to the unsigned MLS commit p. It does nothing if device is the
// commit's author or has no leaf.
func (s *Script) PlanRemoval(p *plan, device demes.DeviceID) {
	if at, is := s.Leaf(device); is && p.by.ID != device {
		p.Order.Remove = append(p.Order.Remove, at)
	}
}

// Leaf returns the index of the device's leaf in the MLS tree, and false if it has none.
func (s *Script) Leaf(device demes.DeviceID) (at mls.LeafIndex, is bool) {
	s.State.Group.Members(func(i mls.LeafIndex, leaf *mls.LeafNode) bool {
		if ledger.LeafDevice(leaf) == device {
			at, is = i, true
		}
		return !is
	})
	return at, is
}

// SignPlan builds the MLS commit that p describes. It returns the signed event that carries the commit, and the
// author's staged (not yet merged) MLS state.
func (s *Script) SignPlan(p *plan) (*demes.Event, *mls.Staged, error) {
	var staged *mls.Staged
	e, err := wire.SealWith(p.by.Key, s.Draft(p.by, demes.KindCommit, nil), func(context demes.Hash) ([]byte, error) {
		if p.Group == nil {
			return wire.Marshal(p.Commit), nil
		}
		p.Order.AuthenticatedData = context[:]
		if p.Data != nil {
			p.Order.AuthenticatedData = p.Data
		}
		var err error
		if staged, err = p.Group.Commit(p.Order, s.Time()); err != nil {
			return nil, err
		}
		p.Commit.Mls, p.Commit.Welcome = staged.Message, staged.Welcome
		return wire.Marshal(p.Commit), nil
	})
	return e, staged, err
}

// Submit signs the prepared MLS commit p and applies it to the test chat. void is the expected rejection reason,
// or "" for success; any other result fails the test. The test also fails if a rejected commit changes any state
// other than the log's counters and hashes.
func (s *Script) Submit(p *plan, void string) {
	s.T.Helper()
	e, staged, err := s.SignPlan(p)
	if err != nil {
		s.T.Fatalf("make the MLS commit: %v", err)
	}
	p.by.Seq, p.by.Prev = e.ID.Seq, e.Hash
	before := s.StateText()
	s.Apply(e, ledger.Consumed, void)
	if void == "" {
		s.FollowCommit(p.Commit, p.Group, staged)
		return
	}
	if staged != nil {
		staged.Discard()
	}
	if after := s.StateText(); before != after {
		s.T.Fatalf("a commit that is void for %q changed the state:\n got %s\nwant %s", void, after, before)
	}
}

// StateText returns the chat's state as text for comparisons. It omits the counters and hashes that change with
// every logged event.
func (s *Script) StateText() string {
	state := s.State.Wire()
	state.Index, state.Hash, state.LogMs, state.Lamport, state.Slot = 0, nil, 0, 0, 0
	for _, m := range state.Members {
		m.LastSeq, m.LastHash = 0, nil
	}
	return state.String()
}

// Commits applies an MLS commit in which the given author makes the membership changes. void is the expected
// rejection reason, or "" for success; any other result fails the test.
func (s *Script) Commits(by *Author, void string, changes ...*wire.Change) {
	s.T.Helper()
	s.Submit(s.PlanCommit(by, changes...), void)
}

// FollowCommit updates every test member's MLS group state after an MLS commit. Existing members merge the commit,
// and added devices join from its Welcome message. The arguments "own" and "staged" are the committer's group
// state and its pending commit.
func (s *Script) FollowCommit(commit *wire.Commit, own *mls.Group, staged *mls.Staged) {
	s.T.Helper()
	s.MergeCommit(commit, own, staged)
	for _, change := range commit.GetChanges() {
		if secrets := s.KeyPackageOf(change.GetAdd()); change.GetAdd() != nil && secrets != nil {
			group, err := mls.Join(commit.GetWelcome(), s.State.Group.Tree(), secrets, s.Policy())
			if err != nil {
				s.T.Fatalf("an added device cannot join: %v", err)
			}
			s.Groups[ledger.LeafDevice(secrets.KeyPackage.Leaf)] = group
		}
	}
	s.CheckGroups()
}

// MergeCommit merges a valid MLS commit into every member's MLS group state, and deletes the states of removed
// members. own is the author's group state, and staged is the author's unmerged copy of the commit.
func (s *Script) MergeCommit(commit *wire.Commit, own *mls.Group, staged *mls.Staged) {
	s.T.Helper()
	for device, group := range s.Groups {
		next := staged
		if group != own {
			r, err := group.Receive(commit.GetMls(), time.UnixMilli(s.State.LogMs))
			if err != nil {
				s.T.Fatalf("%s cannot process a valid commit: %v", device.Short(), err)
			}
			next = r.Commit
		}
		if err := group.Merge(next); err != nil {
			s.T.Fatal(err)
		}
		if group.Expelled() {
			delete(s.Groups, device)
		}
	}
}

// CheckGroups fails the test unless the MLS tree holds exactly the chat's members, and each member's MLS group is
// in the chat's current epoch (promise B5).
func (s *Script) CheckGroups() {
	s.T.Helper()
	if !s.State.LeavesAreMembers(s.State.Group) || s.State.Group.Epoch() != s.State.Epoch {
		s.T.Fatalf("the leaves are not the %d members, or the group's epoch %d is not %d", len(s.State.Members), s.State.Group.Epoch(), s.State.Epoch)
	}
	for device, group := range s.Groups {
		if s.State.Members[device] == nil || !s.State.Group.Matches(group) {
			s.T.Fatalf("%s is in epoch %d, the chat in %d; a member: %v", device.Short(), group.Epoch(), s.State.Epoch, s.State.Members[device] != nil)
		}
	}
	if len(s.Groups) != len(s.State.Members) {
		s.T.Fatalf("%d devices have keys, and %d are members", len(s.Groups), len(s.State.Members))
	}
}

// Joins adds the given authors to the test chat without invites, each in an MLS commit by the founder.
func (s *Script) Joins(who ...*Author) {
	s.T.Helper()
	for _, a := range who {
		s.Commits(s.A[0], "", Add(s.Request(a, nil)))
	}
}

// Starts applies the founder's start event to the test chat, after which members may send messages.
func (s *Script) Starts() {
	s.T.Helper()
	s.ApplyEvent(s.A[0], demes.KindStart, nil, "")
}

// Invites makes the given author create an invite in the test chat, valid for goodFor ms. It returns the invite's
// private key, which is derived from n.
func (s *Script) Invites(by *Author, n uint64, uses uint32, goodFor int64) ed25519.PrivateKey {
	s.T.Helper()
	key := KeyOf(5000 + n)
	s.ApplyEvent(by, demes.KindInvite, InvitePayload(key, uses, s.Now+goodFor), "")
	return key
}

// InvitePayload returns the payload of an invite event.
func InvitePayload(key ed25519.PrivateKey, uses uint32, notAfter int64) []byte {
	return wire.Marshal(&wire.Invite{InviteKey: key.Public().(ed25519.PublicKey), Uses: uses, NotAfterMs: notAfter})
}

// Record signs a control record, such as a list of Raft voters, and applies it to the test chat. The given author
// signs as the Raft leader of the given term. The test fails unless the record has the wanted outcome.
func (s *Script) Record(by *Author, term uint64, body *wire.RecordBody, want ledger.Outcome) {
	s.T.Helper()
	// A body without a chat id gets default values for Chat, Line and Term.
	if body.Chat == nil {
		body.Chat, body.Line, body.Term = s.State.Chat[:], s.State.Head.Line, term
	}
	s.Slot++
	s.ApplyEntry(ledger.Entry{Line: s.State.Head.Line, Term: term, Slot: s.Slot, LogMs: s.Now, Record: wire.SealRecord(by.Key, body)}, want, "")
}

// HostRecord returns the body of a control entry in which the leader names the Raft voters.
func HostRecord(voters ...*Author) *wire.RecordBody {
	host := &wire.HostRecord{}
	for _, a := range voters {
		host.Council = append(host.Council, a.ID[:])
	}
	return &wire.RecordBody{Kind: &wire.RecordBody_Host{Host: host}}
}

// PlanRecord returns the body of a control entry that ranks the candidates for the next Raft leader.
func PlanRecord(ranks ...ledger.Rank) *wire.RecordBody {
	return &wire.RecordBody{Kind: &wire.RecordBody_Plan{Plan: &wire.PlanRecord{Ranks: ledger.EncodeRanks(ranks)}}}
}

// GivesRole applies an event in which the first author assigns the role to the second author's account. void is
// the expected rejection reason, or "" for success; any other result fails the test.
func (s *Script) GivesRole(by, to *Author, role demes.Role, void string) {
	s.T.Helper()
	account := to.Account.Public().(ed25519.PublicKey)
	s.ApplyEvent(by, demes.KindRole, wire.Marshal(&wire.Role{Account: account, Role: ledger.RoleNumber(role)}), void)
}
