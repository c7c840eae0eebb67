package ledger

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/planted"
	"github.com/demes-chat/demes/internal/wire"
	"github.com/demes-chat/demes/mls"
)

// State is the replicated state of a chat, computed from its committed log up to Head. It is the same on every
// member, byte for byte (promise S9, spec/log.md#apply).
type State struct {
	Chat      demes.ChatID
	Format    uint32
	Suite     mls.Suite      // fixed by the found event
	Title     string         // of the found event; later titles are encrypted
	Founder   demes.DeviceID // one device of the founder's account
	Head      demes.Head
	Slot      uint64         // Raft index of the last entry in this line; 0 at its beginning. The log's hash does not cover it
	Position  uint64         // number of messages in the log
	Term      uint64         // of the newest host record in this line; 0 before the first
	Host      demes.DeviceID // the author of that record
	LogMs     int64          // log time, Unix ms
	Lamport   uint64         // the highest of all events in the log
	Epoch     uint64         // of the MLS group
	Live      bool           // the founder has started the chat, so messages may be sent
	Members   map[demes.DeviceID]*Member
	Keepers   map[demes.DeviceID]*Keeper
	Gone      map[demes.DeviceID]Gone // devices that were members or keepers
	Invites   map[[32]byte]*Invite    // by public invite key
	Plan      []Rank                  // ranking of the candidates for Raft leader, best first
	Settings  Settings
	History   HistoryChoice
	Switched  uint32  // protocol version that the chat has switched to; 0: none. See Rules
	Refreshed Instant // the last commit that only renewed keys
	// Group is the public side of the chat's MLS group. Invariant: its leaves are the
	// devices of Members, and its epoch is Epoch (promise B5).
	Group *mls.Observer
	// Council are the voters that the newest host record names, sorted.
	Council []demes.DeviceID

	// Checker caches the valid signatures that this state and its copies have verified. It is local to the device, and
	// changes no result.
	Checker wire.Checker
	Planted planted.Bugs
}

// Instant is a position in the log, with its log time. The zero value means never.
type Instant struct {
	Ms    int64 // log time, Unix ms
	Index uint64
}

// Member is a device that belongs to the chat. A person's account can have several.
type Member struct {
	Device     demes.DeviceID
	Account    demes.AccountID
	Cert       *wire.DeviceCert // the account's certificate for the device
	Name       string
	Role       demes.Role
	SinceIndex uint64     // index of the commit that added it
	SinceMs    int64      // log time of that commit
	SinceEpoch uint64     // epoch that began with that commit; its welcome leads there
	LastSeq    uint64     // sequence number of its last event in the log
	LastHash   demes.Hash // hash of that event
	Leaving    bool       // it left or was silenced: its events are ignored, and the next commit removes it
	Addresses  []string   // where it can be dialled
	Rejoined   Instant    // its last external commit
	History    bool       // it may see messages from before it joined
	// VisibleFrom is the first index whose contents this device may see: where the first
	// device of its account joined, or 1. It stays the same when that first device leaves.
	VisibleFrom uint64
}

// IsPassingVote reports whether a browser or a group's host has named another device as the only voter, and that
// device has not begun its term yet.
func (s *State) IsPassingVote() bool {
	host := s.Members[s.Host]
	if len(s.Council) != 1 || s.Council[0] == s.Host || host == nil {
		return false
	}
	return host.IsBrowser() || !host.Leaving && s.Electorate() > 2
}

// IsBrowser reports whether the device says that it runs in a browser. m may be nil.
func (m *Member) IsBrowser() bool { return m != nil && wire.IsBrowser(m.Addresses) }

// IsRequested reports whether the device says that its user has not accepted the chat. m may be nil.
func (m *Member) IsRequested() bool { return m != nil && wire.IsRequest(m.Addresses) }

// Settings are the chat-wide options that the founder and admins can set.
type Settings struct {
	AdminsInvite   bool  // only the founder and admins may invite
	DisappearAfter int64 // ms after which messages are deleted; 0: never
	Copies         int   // how many members' devices store a large file; 0: the default
}

// defaultCopies is how many members' devices store a large file if Settings.Copies is 0.
const defaultCopies = 3

// FileCopies returns the replication factor for large files: how many members' devices should store each.
func (s Settings) FileCopies() int { return cmp.Or(s.Copies, defaultCopies) }

func readSettings(s *wire.Settings) Settings {
	return Settings{AdminsInvite: s.GetAdminsInvite(), DisappearAfter: s.GetDisappearAfterMs(), Copies: int(s.GetCopies())}
}

// Gone is the record of a device that is no longer a member or keeper. If a member's device returns, its sequence
// of events continues where it ended.
type Gone struct {
	LastSeq  uint64
	LastHash demes.Hash
	Name     string
	Index    uint64 // where it was removed; the lowest are evicted first
	Revoked  bool   // its own account removed or replaced it: it can never return
	Keeper   bool   // it was a keeper, and wrote nothing
}

// Invite is an invite that was not revoked and has uses left.
type Invite struct {
	Author   demes.DeviceID // who made it; the invite ends when this device is removed
	UsesLeft uint32
	NotAfter int64 // log time, Unix ms
	Keeper   bool  // it admits only keepers

	History   bool // it is from before wire.HistoryRules, and its author chose to share earlier messages
	BySetting bool // the chat's setting decides on earlier messages

	Guest     demes.AccountID // the only person whom it admits; zero: anybody
	GuestName string          // as its author knows that person
	GuestFrom uint64          // the index at which that person was added
	Position  uint64          // of the log at GuestFrom; 0 if that is unknown

	Lasting   bool       // it is the group's one lasting link, and outlives its author
	Approval  bool       // an admin has to approve each guest
	Decisions []Decision // oldest first. Copies of the state share the slice: replace it, do not modify it
}

// Rank is one member's entry in the ranking of candidates for Raft leader.
type Rank struct {
	Device  demes.DeviceID
	ScoreUs int64 // sum of its delays to all others, in µs; -1: not measured
}

func readRanks(ranks []*wire.Rank) []Rank {
	out := make([]Rank, 0, len(ranks))
	for _, r := range ranks {
		out = append(out, Rank{Device: wire.Device(r.GetDevice()), ScoreUs: r.GetScoreUs()})
	}
	return out
}

// Rules returns the version of the protocol rules by which the next entry is applied (spec/wire.md#rules).
func (s *State) Rules() uint32 { return wire.RulesOr(s.Switched) }

// MemberLimit returns the maximum number of member devices under the chat's protocol version.
func (s *State) MemberLimit() int {
	if s.Rules() < wire.LargeRules {
		return BaseMembers
	}
	return MaxMembers
}

// MaxCommitSize returns the maximum size of an MLS commit event's payload under the chat's protocol version, in
// bytes. No other event is as large.
func (s *State) MaxCommitSize() int {
	if s.Rules() < wire.LargeRules {
		return demes.MaxCommitPayload
	}
	return demes.MaxLargeCommitPayload
}

// Encode returns the canonical bytes of the state.
func (s *State) Encode() []byte { return wire.Marshal(s.Wire()) }

// GroupState returns the serialized public state of the chat's MLS group.
func (s *State) GroupState() []byte { return s.Group.State() }

// Hash returns a hash of the state's canonical encoding, which members can compare with each other.
func (s *State) Hash() demes.Hash {
	state := s.Wire()
	// The Raft index is excluded, because a malicious leader can report a different one to each member
	// (docs/design.md#slots).
	state.Slot = 0
	return demes.Sum(wire.Marshal(state))
}

// Wire returns the state as a protobuf message. Its lists are sorted, so that every member gets the same bytes.
func (s *State) Wire() *wire.State {
	out := &wire.State{
		Chat: s.Chat[:], Format: s.Format, Suite: uint32(s.Suite), Title: s.Title, Founder: s.Founder[:],
		Line: s.Head.Line, Term: s.Term, Host: s.Host[:], Index: s.Head.Index, Position: s.Position,
		Hash: s.Head.Hash[:], LogMs: s.LogMs, Lamport: s.Lamport, Epoch: s.Epoch, Live: s.Live, Slot: s.Slot,
		Group: s.Group.State(), Refreshed: s.Refreshed.encode(), Rules: s.Switched, History: s.History.encode(),
		Settings: &wire.Settings{
			AdminsInvite: s.Settings.AdminsInvite, DisappearAfterMs: s.Settings.DisappearAfter, Copies: uint32(s.Settings.Copies),
		},
	}
	for _, d := range demes.SortedDevices(s.Members) {
		out.Members = append(out.Members, s.Members[d].encode())
	}
	for _, d := range demes.SortedDevices(s.Keepers) {
		out.Keepers = append(out.Keepers, s.Keepers[d].encode())
	}
	for _, d := range demes.SortedDevices(s.Gone) {
		g := s.Gone[d]
		out.Gone = append(out.Gone, &wire.GoneState{
			Device: d[:], LastSeq: g.LastSeq, LastHash: g.LastHash[:], Name: g.Name, Index: g.Index, Revoked: g.Revoked, Keeper: g.Keeper,
		})
	}
	keys := make([][32]byte, 0, len(s.Invites))
	for k := range s.Invites {
		keys = append(keys, k)
	}
	slices.SortFunc(keys, func(a, b [32]byte) int { return slices.Compare(a[:], b[:]) })
	for _, k := range keys {
		out.Invites = append(out.Invites, s.Invites[k].encode(k))
	}
	out.Plan = EncodeRanks(s.Plan)
	for _, d := range s.Council {
		out.Council = append(out.Council, d[:])
	}
	return out
}

// EncodeRanks converts a ranking of leader candidates to its wire form.
func EncodeRanks(ranks []Rank) []*wire.Rank {
	out := make([]*wire.Rank, 0, len(ranks))
	for _, r := range ranks {
		out = append(out, &wire.Rank{Device: r.Device[:], ScoreUs: r.ScoreUs})
	}
	return out
}

// roleNumbers are the roles as they are encoded. A higher role has more rights.
var roleNumbers = map[demes.Role]uint32{demes.RoleMember: 0, demes.RoleAdmin: 1, demes.RoleFounder: 2}

// roleOf decodes a role from its wire number. An unknown number yields RoleMember, which has no privileges.
func roleOf(number uint32) demes.Role {
	for name, n := range roleNumbers {
		if n == number {
			return name
		}
	}
	return demes.RoleMember
}

func (i Instant) encode() *wire.Instant {
	if i.Index == 0 {
		return nil
	}
	return &wire.Instant{Ms: i.Ms, Index: i.Index}
}

func readInstant(m *wire.Instant) Instant { return Instant{Ms: m.GetMs(), Index: m.GetIndex()} }

func (i *Invite) encode(key [32]byte) *wire.InviteState {
	out := &wire.InviteState{
		InviteKey: key[:], Author: i.Author[:], UsesLeft: i.UsesLeft, NotAfterMs: i.NotAfter, Keeper: i.Keeper,
		History: i.History, BySetting: i.BySetting, ShownFrom: i.GuestFrom, Position: i.Position, GuestName: i.GuestName,
		Lasting: i.Lasting, Approval: i.Approval, Decisions: encodeDecisions(i.Decisions),
	}
	if i.IsByName() {
		out.Guest = i.Guest[:]
	}
	return out
}

func (m *Member) encode() *wire.MemberState {
	return &wire.MemberState{
		Device: m.Device[:], Cert: m.Cert, Name: m.Name, Role: roleNumbers[m.Role], SinceIndex: m.SinceIndex,
		SinceMs: m.SinceMs, LastSeq: m.LastSeq, LastHash: m.LastHash[:], Leaving: m.Leaving, Addresses: m.Addresses,
		Rejoined: m.Rejoined.encode(), SinceEpoch: m.SinceEpoch, History: m.History, ShownFrom: m.VisibleFrom,
	}
}

// Decode builds and validates a State from its wire form and the ratchet tree of its MLS group. The wire form has
// only the tree's hash. If trusted is set, the leaves of the tree are not verified again; use that only for data
// that this device wrote or has already verified.
func Decode(state *wire.State, tree []byte, trusted bool) (*State, error) {
	return DecodeWith(wire.NewChecker(), state, tree, trusted)
}

// DecodeWith is Decode for a chat that already has a cache of valid signatures. The new state shares that cache.
func DecodeWith(checker wire.Checker, state *wire.State, tree []byte, trusted bool) (*State, error) {
	s, err := decode(checker, state)
	if err != nil {
		return nil, err
	}
	if s.Group, err = mls.ParseObserver(state.GetGroup(), tree, LeafPolicy(checker, &s.Chat), trusted); err != nil {
		return nil, fmt.Errorf("the state's keys: %w", err)
	}
	if s.Group.Suite() != s.Suite || s.Group.Epoch() != s.Epoch || !s.LeavesAreMembers(s.Group) {
		return nil, fmt.Errorf("the state's keys are not those of its members: %w", wire.ErrMalformed)
	}
	return s, nil
}

// decode builds a State from its wire form, except for the MLS group, and checks the size limits.
func decode(checker wire.Checker, state *wire.State) (*State, error) {
	s := New(demes.ChatID(wire.HashOf(state.GetChat())))
	s.Checker = checker
	s.Format, s.Suite, s.Title, s.Founder = state.GetFormat(), mls.Suite(state.GetSuite()), state.GetTitle(), wire.Device(state.GetFounder())
	s.Head = demes.Head{Line: state.GetLine(), Index: state.GetIndex(), Hash: wire.HashOf(state.GetHash())}
	s.Slot, s.Position, s.Term, s.Host = state.GetSlot(), state.GetPosition(), state.GetTerm(), wire.Device(state.GetHost())
	s.LogMs, s.Lamport, s.Epoch, s.Live = state.GetLogMs(), state.GetLamport(), state.GetEpoch(), state.GetLive()
	s.Refreshed, s.Switched = readInstant(state.GetRefreshed()), state.GetRules()
	s.Settings = readSettings(state.GetSettings())
	s.History = HistoryChoice{On: state.GetHistory().GetOn(), Index: state.GetHistory().GetChosenAt()}
	tooManyDevices := len(state.GetMembers()) > s.MemberLimit() || len(state.GetKeepers()) > MaxKeepers || len(state.GetGone()) > MaxGone
	tooManyCandidates := len(state.GetCouncil()) > s.maxCouncil() || len(state.GetPlan()) > maxRanks
	if tooManyDevices || tooManyCandidates || len(state.GetInvites()) > MaxInvites {
		return nil, wire.ErrTooLarge
	}
	for _, m := range state.GetMembers() {
		member, err := s.decodeMember(m)
		if err != nil {
			return nil, err
		}
		s.Members[member.Device] = member
	}
	for _, k := range state.GetKeepers() {
		keeper, err := s.decodeKeeper(k)
		if err != nil {
			return nil, err
		}
		s.Keepers[keeper.Device] = keeper
	}
	for _, g := range state.GetGone() {
		s.Gone[wire.Device(g.GetDevice())] = Gone{
			LastSeq: g.GetLastSeq(), LastHash: wire.HashOf(g.GetLastHash()), Name: g.GetName(), Index: g.GetIndex(), Revoked: g.GetRevoked(), Keeper: g.GetKeeper(),
		}
	}
	for _, i := range state.GetInvites() {
		if len(i.GetDecisions()) > MaxDecisions {
			return nil, wire.ErrTooLarge
		}
		key, _ := wire.Bytes32(i.GetInviteKey())
		s.Invites[key] = &Invite{
			Author: wire.Device(i.GetAuthor()), UsesLeft: i.GetUsesLeft(), NotAfter: i.GetNotAfterMs(), Keeper: i.GetKeeper(),
			History: i.GetHistory(), BySetting: i.GetBySetting(),
			Guest: demes.AccountID(wire.HashOf(i.GetGuest())), GuestName: i.GetGuestName(), GuestFrom: i.GetShownFrom(), Position: i.GetPosition(),
			Lasting: i.GetLasting(), Approval: i.GetApproval(), Decisions: readDecisions(i.GetDecisions()),
		}
	}
	s.Plan = readRanks(state.GetPlan())
	for _, d := range state.GetCouncil() {
		s.Council = append(s.Council, wire.Device(d))
	}
	return s, nil
}

func (s *State) decodeMember(m *wire.MemberState) (*Member, error) {
	device, account, err := s.Checker.OpenCert(m.GetCert())
	if err != nil {
		return nil, err
	}
	if device != wire.Device(m.GetDevice()) || !wire.ValidName(m.GetName()) || !wire.ValidAddresses(m.GetAddresses()) {
		return nil, wire.ErrMalformed
	}
	return &Member{
		Device: device, Account: account, Cert: m.GetCert(), Name: m.GetName(), Role: roleOf(m.GetRole()), SinceIndex: m.GetSinceIndex(),
		SinceMs: m.GetSinceMs(), LastSeq: m.GetLastSeq(), LastHash: wire.HashOf(m.GetLastHash()), Leaving: m.GetLeaving(),
		Addresses: m.GetAddresses(), Rejoined: readInstant(m.GetRejoined()), SinceEpoch: m.GetSinceEpoch(), History: m.GetHistory(), VisibleFrom: m.GetShownFrom(),
	}, nil
}

// New returns the state of a chat before its first entry.
func New(chat demes.ChatID) *State {
	return &State{
		Chat: chat, Members: map[demes.DeviceID]*Member{}, Keepers: map[demes.DeviceID]*Keeper{}, Gone: map[demes.DeviceID]Gone{}, Invites: map[[32]byte]*Invite{},
		Checker: wire.NewChecker(),
	}
}

// evictOldestGone deletes the oldest tombstones of removed devices, until s.Gone holds at most MaxGone.
func (s *State) evictOldestGone() {
	for len(s.Gone) > MaxGone {
		oldest := slices.MinFunc(demes.SortedDevices(s.Gone), func(a, b demes.DeviceID) int {
			return cmp.Compare(s.Gone[a].Index, s.Gone[b].Index)
		})
		delete(s.Gone, oldest)
	}
}
