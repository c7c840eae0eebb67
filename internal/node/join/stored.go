package join

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/storekey"
	"github.com/demes-chat/demes/internal/wire"
	"github.com/demes-chat/demes/mls"
)

// valuePrefix, followed by a join's ID, names the profile value that holds the pending join as JSON.
var valuePrefix = storekey.NewProfilePrefix("join/")

// Store is the subset of journal.Store that joins need.
type Store interface {
	Value(name storekey.Profile) ([]byte, error)
	SetValue(name storekey.Profile, data []byte) error
	ValueNames() ([]storekey.Profile, error)
	Erase() error
}

// record is the persisted form of a pending join. After a restart the request is signed again, with the current
// addresses.
type record struct {
	Account   string `json:"account"`
	Device    string `json:"device"` // the device that Keys belong to
	Keys      []byte `json:"keys,omitempty"`
	Name      string `json:"name"`
	Link      string `json:"link,omitempty"`
	Address   string `json:"address,omitempty"`
	Offered   bool   `json:"offered,omitempty"`
	WasMember bool   `json:"was_member,omitempty"`
	Since     int64  `json:"since"`
	Until     int64  `json:"until"`
	Mailed    bool   `json:"mailed,omitempty"` // before the link expired
	Cancelled bool   `json:"cancelled,omitempty"`

	Known   []byte   `json:"known"` // a wire.Link with the chat, its suite and the contacts
	Code    string   `json:"code,omitempty"`
	Hopeful []string `json:"hopeful,omitempty"`
	State   string   `json:"state"`
	Waits   string   `json:"waits,omitempty"`
	Own     []byte   `json:"own,omitempty"` // a wire.JoinAnswer with the user's voters

	CodedWaits demes.Words `json:"coded_waits,omitempty"` // earlier releases stored only Waits
}

// save persists the state of the join attempt, if it has changed since the last save.
func (j *join) save() error {
	j.saving.Lock()
	defer j.saving.Unlock()
	if j.isAbandoned() {
		return nil
	}
	me, v := j.joins.cfg.Profile, j.state()
	r := record{
		Account: me.Account.String(), Device: me.Device.String(), Keys: j.secrets, Name: j.name, Address: j.address,
		Offered: j.offered, WasMember: j.wasMember, Since: j.requestedAt(), Until: j.until, Code: v.Code, State: string(v.State),
		Waits: j.responses.best.waits.String(), CodedWaits: j.responses.best.waits,
		Known: wire.Marshal(&wire.Link{Chat: j.chat[:], Suite: j.suite, Contacts: j.currentContacts()}), Mailed: j.mailedInTime.Load(),
		Cancelled: j.cancelled.Load(),
	}
	if own := j.own.Load(); own != nil {
		r.Own = wire.Marshal(own)
	}
	if j.link != nil {
		r.Link = wire.PutLink(j.link)
	}
	for _, d := range demes.SortedDevices(j.responses.positive) {
		r.Hopeful = append(r.Hopeful, d.String())
	}
	raw, err := json.Marshal(r)
	if err != nil || bytes.Equal(raw, j.stored) {
		return err
	}
	if err = j.joins.cfg.Store.SetValue(valuePrefix.With(j.id), raw); err == nil {
		j.stored = raw
	}
	return err
}

// saveOrLog persists the state of the join attempt. A failure is only logged, and the attempt continues.
func (j *join) saveOrLog() {
	if err := j.save(); err != nil {
		j.joins.cfg.Log.Warn("the progress of a join is not stored yet", "err", err)
	}
}

// erase deletes a persisted join attempt and wipes its secrets from the disk. Errors are logged.
func (s *Joins) erase(id string) {
	if err := errors.Join(s.cfg.Store.SetValue(valuePrefix.With(id), nil), s.cfg.Store.Erase()); err != nil {
		s.cfg.Log.Warn("a join that has ended may still be stored", "err", err)
	}
}

// resumeStored loads and restarts the joins that were pending when the node last stopped. It also loads the
// persisted failures.
func (s *Joins) resumeStored() {
	names, err := s.cfg.Store.ValueNames()
	err = errors.Join(err, s.loadFailures(names))
	var all []*join
	for _, name := range names {
		id, isJoin := valuePrefix.Cut(name)
		if !isJoin {
			continue
		}
		if slices.Contains(names, failurePrefix.With(id)) { // the node stopped before it erased the join
			s.erase(id)
			continue
		}
		j, failed := s.load(id)
		err = errors.Join(err, failed)
		if j != nil {
			all = append(all, j)
		}
	}
	slices.SortStableFunc(all, func(a, b *join) int { return cmp.Compare(a.since, b.since) })
	for _, j := range all {
		err = errors.Join(err, s.start(j, j.run))
	}
	if err != nil {
		s.cfg.Log.Error("a stored join cannot go on", "err", err)
	}
}

// load reads a persisted join attempt. If the record is corrupt or belongs to the profile's previous account, load
// erases it and returns nil.
func (s *Joins) load(id string) (*join, error) {
	raw, err := s.cfg.Store.Value(valuePrefix.With(id))
	if err != nil {
		return nil, err
	}
	var r record
	var j *join
	if err = json.Unmarshal(raw, &r); err == nil && r.Account == s.cfg.Profile.Account.String() {
		j, err = s.restore(id, r)
	}
	if j == nil {
		s.erase(id)
		return nil, err
	}
	j.stored = raw
	return j, err
}

// restore rebuilds an attempt to join a chat from its persisted record.
func (s *Joins) restore(id string, r record) (*join, error) {
	j, known := s.newJoin(id, r.Name), &wire.Link{}
	j.address, j.offered, j.wasMember, j.since, j.until = r.Address, r.Offered, r.WasMember, r.Since, r.Until
	j.unattended.Store(true)
	j.mailedInTime.Store(r.Mailed)
	j.cancelled.Store(r.Cancelled)
	j.wasAccepted.Store(r.Cancelled)
	own := &wire.JoinAnswer{}
	if err := errors.Join(wire.Unmarshal(r.Known, known), wire.Unmarshal(r.Own, own)); err != nil {
		return nil, err
	}
	j.own.Store(own)
	if r.Link != "" {
		link, err := wire.GetLink(r.Link)
		if err != nil {
			return nil, err
		}
		j.setLink(link)
	}
	j.contacts = known.GetContacts()
	if len(j.contacts) > 0 {
		j.chat, j.suite = demes.ChatID(wire.HashOf(known.GetChat())), known.GetSuite()
		j.view.Chat = j.chat.String()
	}
	for _, text := range r.Hopeful {
		if d, err := demes.ParseDeviceID(text); err == nil {
			j.responses.positive[d] = true
		}
	}
	j.view.State, j.view.Code = demes.JoinConnecting, r.Code
	waits := cmp.Or(r.CodedWaits, asValue(r.Waits))
	setWaits(&j.view, cmp.Or(waits, j.withoutOwn(j.contacts).names()))
	if verdict, hoped := map[demes.JoinState]verdict{demes.JoinKnocking: knocking, demes.JoinWaiting: admitted}[demes.JoinState(r.State)]; hoped {
		j.view.State, j.responses.best = demes.JoinState(r.State), answer{verdict: verdict, waits: waits}
	}
	if j.awaitsOwn() {
		j.view.Problem = j.ownDeviceProblem()
		setWaits(&j.view, "")
	}
	hasOwnKeys := len(r.Keys) > 0 && r.Device == s.cfg.Profile.Device.String()
	if hasOwnKeys && !s.cfg.Restored && !s.cfg.Keeper {
		j.keys, _ = mls.ParseKeyPackageSecrets(r.Keys) // on failure the join generates new keys and enters by an external commit
		j.secrets = r.Keys
	}
	return j, nil
}
