package node

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/session"
	"github.com/demes-chat/demes/internal/feature/accountfile"
	"github.com/demes-chat/demes/internal/profile"
	"github.com/demes-chat/demes/internal/wire"
)

// shelfSweepInterval is how often a server deletes the account files of people who have left all its chats.
const shelfSweepInterval = time.Hour

func (n *Node) openAccountFiles() {
	n.accountFile = accountfile.OpenUploader(accountfile.Config{
		Values: n.store, Me: n.me, Account: filedAccount{serverChooser{offerer{n.chats}}, n}, Now: n.now, Log: n.log,
		OnChanged: func() { n.hub.Publish(demes.LiveEvent{Type: eventAccount}) },
	})
	if n.server == nil {
		return
	}
	shelf, err := accountfile.OpenShelf(n.store)
	if err != nil {
		n.log.Error("the account files cannot be read; the members store them again within a day", "err", err)
	}
	n.shelf = shelf
	n.server.SetAccountFiles(shelf.Lookup)
}

// SetServerFile persists whether the servers of the user's chats store the account file. They are told in the
// background.
func (n *Node) SetServerFile(use bool) error {
	if n.isRevoked() {
		return session.RevokedProblem()
	}
	if err := n.accountFile.Choose(use); err != nil {
		return err
	}
	n.rounds.request()
	return nil
}

// filedAccount gives the uploader of the account file access to the node. It implements accountfile.Account.
type filedAccount struct {
	serverChooser
	n *Node
}

func (a filedAccount) Servers() (all []accountfile.Server) {
	for _, v := range a.Views() {
		for _, m := range v.Members {
			if m.Server == nil {
				continue
			}
			keeper, _ := demes.ParseDeviceID(m.Device) // the chat wrote it
			at := slices.IndexFunc(all, func(s accountfile.Server) bool { return s.Keeper == keeper })
			if at < 0 {
				at = len(all)
				all = append(all, accountfile.Server{Keeper: keeper, Origin: m.Server.Origin, IsOnline: a.links.IsUp(keeper)})
			}
			all[at].IsInUse = all[at].IsInUse || m.Server.InUse
		}
	}
	return all
}

func (a filedAccount) Fingerprint() demes.Hash {
	facts := []string{fmt.Sprintln(a.me.Name(), demes.Sum(a.consent.Encode(), a.verified.Encode(), a.deviceNames.Encode()), len(a.revocations.All()))}
	for _, r := range a.runners() {
		v := r.feed.Last()
		facts = append(facts, fmt.Sprintln(v.ID, v.Phase, v.Title))
		if own := r.preferences.Load(); own != nil {
			facts = append(facts, fmt.Sprintln(v.ID, own.lasting))
		}
		for _, m := range v.Members {
			facts = append(facts, fmt.Sprintln(v.ID, m.Device, m.Council, m.Server != nil && m.Server.InUse))
		}
	}
	returning, _ := a.returns.All() // the upload reports an error
	for _, one := range returning {
		facts = append(facts, one.Chat)
	}
	slices.Sort(facts)
	return demes.Sum([]byte(strings.Join(facts, "")))
}

// Chats leaves out those in which no other device could admit a new one.
func (a filedAccount) Chats(ctx context.Context) ([]profile.Return, error) {
	all, err := a.n.exportedRejoinInfo(ctx)
	isOther := func(c profile.ReturnContact) bool { return c.Device != a.me.Device.String() }
	all = slices.DeleteFunc(all, func(one profile.Return) bool { return !slices.ContainsFunc(one.Contacts, isOther) })
	for i := range all {
		id, _ := demes.ParseChatID(all[i].Chat) // it was checked
		if r := a.runner(id); r != nil {
			all[i].NeededDevices = r.neededDevices()
		}
	}
	return all, err
}

// neededDevices returns the encoded certificates of the user's voters, unless the other voters are a majority.
func (r *runner) neededDevices() (own [][]byte) {
	in, others := r.members.Load(), 0
	for _, m := range r.feed.Last().Members {
		device, _ := demes.ParseDeviceID(m.Device) // the chat wrote it
		switch {
		case !m.Council || in == nil:
		case r.me.Owns(in.devices[device]):
			own = append(own, wire.Marshal(wire.BareCert(in.devices[device])))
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
func (a filedAccount) Merge(ctx context.Context, other *profile.Document) error {
	for i := range other.Chats {
		other.Chats[i].Again = false
	}
	return a.n.announcer.mergeAccount(ctx, a.me.Device, other)
}

// handleAccountFile returns the encoded answer to a device that stores or withdraws its person's account file.
func (cs *chats) handleAccountFile(ctx context.Context, from demes.DeviceID, ask *wire.AccountFileAsk) []byte {
	if cs.shelf == nil {
		return refusal(demes.CodeRefused)
	}
	ids, account := cs.chatsOf(ctx, from)
	if len(ids) == 0 {
		return refusal(demes.CodeRefused)
	}
	return wire.Marshal(cs.shelf.Handle(account, slices.ContainsFunc(ids, cs.admissions.IsHome), ask))
}

// reviewAccountFiles does a member's uploads, or a server's deletions.
func (a *announcer) reviewAccountFiles(ctx context.Context) {
	cs := a.chats
	if cs.shelf == nil {
		if !cs.isRevoked() {
			cs.accountFile.Review(ctx)
		}
		return
	}
	if cs.now().Mono < a.sweepShelfAt {
		return
	}
	people := map[string]bool{}
	for _, r := range cs.runners() {
		in := r.members.Load()
		if in == nil || r.stopped.Load() { // its people are unknown
			return
		}
		for _, cert := range in.devices {
			people[wire.Certified(cert).Account.String()] = true
		}
	}
	a.sweepShelfAt = cs.now().Mono + shelfSweepInterval.Milliseconds()
	if err := cs.shelf.Retain(people); err != nil {
		cs.log.Warn("the account file of a former member is still stored", "err", err)
	}
}
