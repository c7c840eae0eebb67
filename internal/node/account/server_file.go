package account

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/summary"
	"github.com/demes-chat/demes/internal/feature/accountfile"
	"github.com/demes-chat/demes/internal/node/links"
	"github.com/demes-chat/demes/internal/node/runner"
	"github.com/demes-chat/demes/internal/profile"
	"github.com/demes-chat/demes/internal/wire"
)

// ServerFileConfig holds the dependencies of a ServerFile.
type ServerFileConfig struct {
	Me          *profile.Profile
	Consent     *profile.Consent
	Verified    *profile.Verified
	Revocations *profile.Revocations
	Returns     *profile.Returns
	DeviceNames *profile.DeviceNames
	Chats       *runner.Set
	Network     Network
	Links       *links.Table
	OwnChats    *OwnChats
	Document    *Document
}

// ServerFile says what the account file at a server has, and merges another device's. It implements accountfile.Account.
type ServerFile struct {
	cfg ServerFileConfig
}

// NewServerFile returns a ServerFile with the given dependencies.
func NewServerFile(cfg ServerFileConfig) *ServerFile { return &ServerFile{cfg: cfg} }

// Servers returns the servers of the chats that the user has accepted.
func (f *ServerFile) Servers() (all []accountfile.Server) {
	for _, r := range f.cfg.Chats.All() {
		s := r.Summary()
		if !s.IsIn() || s.IsRequest {
			continue
		}
		for _, m := range s.Members {
			if m.Server == nil {
				continue
			}
			at := slices.IndexFunc(all, func(one accountfile.Server) bool { return one.Keeper == m.Device })
			if at < 0 {
				at = len(all)
				all = append(all, accountfile.Server{Keeper: m.Device, Origin: m.Server.Origin, IsOnline: f.cfg.Links.IsUp(m.Device)})
			}
			all[at].IsInUse = all[at].IsInUse || m.IsServerInUse()
		}
	}
	return all
}

// Fingerprint changes when the file should.
func (f *ServerFile) Fingerprint() demes.Hash {
	people := demes.Sum(f.cfg.Consent.Encode(), f.cfg.Verified.Encode(), f.cfg.DeviceNames.Encode())
	facts := []string{fmt.Sprintln(f.cfg.Me.Name(), people, len(f.cfg.Revocations.All()))}
	for _, r := range f.cfg.Chats.All() {
		s := r.Summary()
		facts = append(facts, fmt.Sprintln(s.ID, s.Phase, s.Title))
		if own := preferencesOf(r); own != nil {
			facts = append(facts, fmt.Sprintln(s.ID, own.lasting))
		}
		for _, m := range s.Members {
			facts = append(facts, fmt.Sprintln(s.ID, m.Device, m.Votes, m.IsServerInUse()))
			if s.Title == "" { // the chat is named after them
				facts = append(facts, fmt.Sprintln(s.ID, m.Name))
			}
		}
	}
	returning, _ := f.cfg.Returns.All() // the upload reports an error
	for _, one := range returning {
		facts = append(facts, one.Chat)
	}
	slices.Sort(facts)
	return demes.Sum([]byte(strings.Join(facts, "")))
}

// Ask sends a request of the join protocol to a server.
func (f *ServerFile) Ask(ctx context.Context, to wire.Target, request []byte) ([]byte, error) {
	answer, _, err := f.cfg.Network.Join(ctx, to, request)
	return answer, err
}

// Chats leaves out those in which no other device could admit a new one.
func (f *ServerFile) Chats(ctx context.Context) ([]profile.Return, error) {
	all, err := f.cfg.OwnChats.exportedRejoinInfo(ctx)
	isOther := func(c profile.ReturnContact) bool { return c.Device != f.cfg.Me.Device.String() }
	all = slices.DeleteFunc(all, func(one profile.Return) bool { return !slices.ContainsFunc(one.Contacts, isOther) })
	needed := map[string][][]byte{}
	for _, r := range f.cfg.Chats.All() {
		needed[r.ID.String()] = f.neededDevices(r.Summary())
	}
	for i := range all {
		if own, isHere := needed[all[i].Chat]; isHere {
			all[i].NeededDevices = own
		}
	}
	return all, err
}

// neededDevices returns the encoded certificates of the user's voters, unless the other voters are a majority.
func (f *ServerFile) neededDevices(s *summary.Chat) (own [][]byte) {
	others := 0
	for _, m := range s.Members {
		switch {
		case !m.Votes || !s.KnowsMembers:
		case m.Account == f.cfg.Me.Account:
			own = append(own, wire.Marshal(wire.BareCert(m.Cert)))
		default:
			others++
		}
	}
	if others > len(own) {
		return nil
	}
	return own
}

// Merge returns to no chat that this device has left, because the file may be older than that.
func (f *ServerFile) Merge(ctx context.Context, other *profile.Document) error {
	for i := range other.Chats {
		other.Chats[i].Again = false
	}
	return f.cfg.Document.mergeAccount(ctx, f.cfg.Me.Device, other)
}
