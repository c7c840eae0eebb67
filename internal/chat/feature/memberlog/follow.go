package memberlog

import (
	"cmp"
	"slices"

	"google.golang.org/protobuf/proto"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/journal"
	"github.com/demes-chat/demes/internal/ledger"
	"github.com/demes-chat/demes/internal/wire"
)

// Concerns reports whether an entry can change a snapshot. Most cannot.
func Concerns(entry *journal.Entry) bool {
	if entry.Event == nil {
		return entry.Index == 2 // see followRecord
	}
	return entry.Event.Kind.Decides() || entry.Void == ledger.VoidFork
}

// follow applies a settled entry to the snapshot, as the ledger applied it to the state.
func (l *Snapshot) follow(entry *journal.Entry) {
	e := entry.Event
	switch {
	case e == nil:
		l.followRecord(entry)
	case entry.Void == ledger.VoidFork:
		l.silence(e.ID.Device)
	case entry.Void == ledger.VoidEpoch && !l.isFirstRelease(entry):
		l.followLateCommit(e)
	case entry.Void == "":
		l.followEvent(entry)
	}
}

func (l *Snapshot) isFirstRelease(entry *journal.Entry) bool {
	return l.FirstRelease && entry.Line == 0
}

// followRecord detects the record that identifies a chat of the first release.
func (l *Snapshot) followRecord(entry *journal.Entry) {
	body := payload(payload(entry.Record, &wire.Record{}).GetBody(), &wire.RecordBody{})
	l.FirstRelease = entry.Line == 0 && body.GetHost() != nil && len(body.GetHost().GetCouncil()) == 0
}

func (l *Snapshot) followEvent(entry *journal.Entry) {
	e, author := entry.Event, entry.Event.ID.Device
	switch e.Kind {
	case demes.KindFound:
		found := payload(e.Payload, &wire.Found{})
		l.set(author, Device{Account: accountIn(found.GetCert()), Name: found.GetName(), Role: demes.RoleFounder, SinceIndex: entry.Index})
	case demes.KindCommit:
		l.followCommit(entry, payload(e.Payload, &wire.Commit{}))
	case demes.KindLeave:
		l.silence(author)
	case demes.KindProfile:
		if m, known := l.Devices[author]; known {
			m.Name = payload(e.Payload, &wire.Profile{}).GetName()
			l.set(author, m)
		}
	case demes.KindRole:
		role, to := payload(e.Payload, &wire.Role{}), demes.RoleMember
		if role.GetRole() == ledger.RoleNumber(demes.RoleAdmin) {
			to = demes.RoleAdmin
		}
		if role.GetRole() == ledger.RoleNumber(demes.RoleFounder) {
			to = demes.RoleFounder
			l.giveRole(l.Devices[author].Account, demes.RoleAdmin)
		}
		l.giveRole(demes.AccountID(wire.HashOf(role.GetAccount())).String(), to)
	case demes.KindSettings:
		settings := payload(e.Payload, &wire.Settings{})
		l.TimerMs = settings.GetDisappearAfterMs()
		l.AdminsInvite, l.Copies = settings.GetAdminsInvite(), int(settings.GetCopies())
	case demes.KindKeeper:
		change := payload(e.Payload, &wire.KeeperChange{})
		if body, d, is := joinerIn(change.GetAdd()); is {
			l.set(d, Device{Name: body.GetName(), SinceIndex: entry.Index})
		}
		delete(l.Devices, wire.Device(change.GetRemove()))
	}
}

func (l *Snapshot) followCommit(entry *journal.Entry, commit *wire.Commit) {
	for _, change := range commit.GetChanges() {
		delete(l.Devices, wire.Device(change.GetRemove()))
		body, d, is := joinerIn(change.GetAdd())
		if !is {
			continue // a removal
		}
		m := Device{Account: accountIn(body.GetCert()), Name: body.GetName(), Role: demes.RoleMember, SinceIndex: entry.Index, SinceEpoch: commit.GetEpoch() + 1}
		if others := l.devicesOf(m.Account); len(others) > 0 {
			m.Role = l.Devices[others[0]].Role
		}
		delete(l.Devices, wire.Device(body.GetReplaces()))
		l.set(d, m)
	}
	if !l.isFirstRelease(entry) {
		l.replaceFounder()
	}
}

// followLateCommit silences the devices that a commit for an earlier epoch removes.
func (l *Snapshot) followLateCommit(e *demes.Event) {
	commit := payload(e.Payload, &wire.Commit{})
	for _, change := range commit.GetChanges() {
		d := wire.Device(change.GetRemove())
		if m := l.Devices[d]; m.Role != "" && m.SinceEpoch <= commit.GetEpoch() && ledger.MayRemove(l.member(e.ID.Device), l.member(d)) {
			l.silence(d)
		}
	}
}

func (l *Snapshot) silence(d demes.DeviceID) {
	if m, known := l.Devices[d]; known {
		m.Leaving = true
		l.set(d, m)
	}
}

func (l *Snapshot) giveRole(account string, role demes.Role) {
	for _, d := range l.devicesOf(account) {
		m := l.Devices[d]
		m.Role = role
		l.set(d, m)
	}
}

// replaceFounder makes the longest-standing person with the highest role the founder.
func (l *Snapshot) replaceFounder() {
	members := slices.DeleteFunc(demes.SortedDevices(l.Devices), func(d demes.DeviceID) bool { return l.Devices[d].Role == "" })
	if len(members) == 0 {
		return
	}
	heir := slices.MinFunc(members, func(a, b demes.DeviceID) int {
		return cmp.Or(cmp.Compare(ledger.RoleNumber(l.Devices[b].Role), ledger.RoleNumber(l.Devices[a].Role)), l.bySeniority(a, b))
	})
	l.giveRole(l.Devices[heir].Account, demes.RoleFounder)
}

// payload decodes what the ledger has accepted already.
func payload[M proto.Message](raw []byte, into M) M {
	_ = wire.Unmarshal(raw, into) // a damaged one says nothing
	return into
}

// joinerIn returns the body and device of a join request that the ledger has verified. It returns false for nil.
func joinerIn(request *wire.JoinRequest) (*wire.JoinBody, demes.DeviceID, bool) {
	body := payload(request.GetBody(), &wire.JoinBody{})
	device := wire.Device(body.GetCert().GetDevice())
	return body, device, !device.IsZero()
}

// accountIn returns the account of a certificate that the ledger has verified, or "" for a damaged one.
func accountIn(cert *wire.DeviceCert) string {
	account, ok := wire.Bytes32(cert.GetAccount())
	if !ok {
		return ""
	}
	return demes.AccountID(account).String()
}
