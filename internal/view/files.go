package view

import (
	"slices"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat"
	"github.com/demes-chat/demes/internal/wire"
)

// completeFile fills in who stores a file, and what it waits for. A photo waits for the mailbox, or to be posted,
// while its reduced copy does.
func (m Messages) completeFile(c *chat.Chat, f *demes.FileView, sentAt time.Time, isMine bool) {
	id, err := demes.ParseHash(f.ID)
	if err != nil || m.drive == nil {
		return
	}
	copies := m.drive.Copies(m.chat, id)
	f.Here, f.Copies, f.Keepers, f.Waits = copies.Here, copies.Members, copies.Keepers, copies.Waits
	f.PostedPercent, f.Dropped = copies.PostedPercent, copies.Dropped
	isBeyondMail := f.Size > demes.MaxMailedInParts || f.Reduced != nil
	if isMine && isBeyondMail && c.Facts().State().LinksBrowsers() {
		f.Server = copies.Server
	}
	if holder := copies.Holder; holder != (demes.DeviceID{}) && !c.Roster().IsMine(holder) {
		f.WaitsFor = &demes.Peer{Device: holder.String(), Account: c.Roster().PersonOf(holder).String(), Name: wire.GetLine(c.Roster().Name(holder))}
	}
	if f.Here && f.Waits == demes.WaitsForConnection {
		m.completeLacking(c, f, id, sentAt)
	}
	if f.Reduced == nil {
		return
	}
	id, _ = demes.ParseHash(f.Reduced.ID) // this node wrote it
	reduced := m.drive.Copies(m.chat, id)
	f.Reduced.Here = reduced.Here
	f.Dropped = f.Dropped || reduced.Dropped && !f.Here
	bothMissing := !f.Here && f.Waits != "" && reduced.Waits == demes.WaitsForMailbox
	if bothMissing || f.Here && reduced.Waits.IsUnposted() {
		f.Waits, f.PostedPercent, f.LackedBy = reduced.Waits, reduced.PostedPercent, nil
	}
}

// completeLacking names the offline readers that lack a file which the mailbox does not carry. Once another device
// has the file, it waits only for them, and not at all if they get a reduced copy.
func (m Messages) completeLacking(c *chat.Chat, f *demes.FileView, id demes.Hash, sentAt time.Time) {
	state := c.Facts().State()
	for _, d := range m.drive.OfflineWithout(m.chat, id) {
		member := state.Members[d]
		if member == nil {
			continue
		}
		if member.SinceMs <= sentAt.UnixMilli() || state.MayReadFrom(d) == 1 {
			f.LackedBy = append(f.LackedBy, d.String())
		}
	}
	slices.Sort(f.LackedBy)
	isShared := f.Copies+f.Keepers > 1
	if isShared && (len(f.LackedBy) == 0 || f.Reduced != nil) {
		f.Waits, f.LackedBy = "", nil
	}
}
