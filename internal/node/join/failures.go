package join

import (
	"cmp"
	"encoding/json"
	"errors"
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/storekey"
)

// A join through a mailbox usually fails while nobody watches, often before the page has loaded. Its failure is
// therefore persisted until the user dismisses it, asks again, or joins that chat after all.

// failurePrefix, followed by a join's ID, names the profile value that holds its failure as JSON.
var failurePrefix = storekey.NewProfilePrefix("failed-join/")

// failureRecord is the persisted form of a failed join. It contains no secret.
type failureRecord struct {
	Account string         `json:"account"`
	Since   int64          `json:"since"`
	View    demes.JoinView `json:"view"`
}

// saveFailure persists v, the final status of j, if the user has started j with a link that names relays and it has
// not succeeded. An error is logged.
func (j *join) saveFailure(v demes.JoinView) {
	if !isMailFailure(v) || j.offered || j.cancelled.Load() {
		return
	}
	cfg := j.joins.cfg
	v.Tried = nil
	raw, err := json.Marshal(failureRecord{Account: cfg.Profile.Account.String(), Since: j.since, View: v})
	if err == nil {
		err = cfg.Store.SetValue(failurePrefix.With(j.id), raw)
	}
	if err != nil {
		cfg.Log.Warn("the failure of a join is not stored", "err", err)
	}
}

// isMailFailure reports whether v shows a failed or refused join whose link names relays.
func isMailFailure(v demes.JoinView) bool {
	return v.Mailbox && isTerminal(v) && v.State != demes.JoinJoined
}

// loadFailures registers the persisted failures among the given profile values, oldest first. It deletes those that
// are corrupt, belong to the profile's previous account, or exceed maxJoinHistory.
func (s *Joins) loadFailures(names []storekey.Profile) (err error) {
	var all []*join
	for _, name := range names {
		id, isFailure := failurePrefix.Cut(name)
		if !isFailure {
			continue
		}
		raw, unreadable := s.cfg.Store.Value(name)
		if unreadable != nil {
			err = errors.Join(err, unreadable)
			continue
		}
		var r failureRecord
		valid := json.Unmarshal(raw, &r) == nil && isMailFailure(r.View)
		if !valid || r.Account != s.cfg.Profile.Account.String() {
			s.deleteFailure(id)
			continue
		}
		j := s.newJoin(id, "")
		j.since, j.view = r.Since, r.View
		all = append(all, j)
	}
	slices.SortStableFunc(all, func(a, b *join) int { return cmp.Compare(a.since, b.since) })
	for i, j := range all {
		if i < len(all)-maxJoinHistory {
			s.deleteFailure(j.id)
		} else {
			err = errors.Join(err, s.register(j))
		}
	}
	return err
}

// deleteFailure deletes the persisted failure of a join. An error is logged.
func (s *Joins) deleteFailure(id string) {
	if err := s.cfg.Store.SetValue(failurePrefix.With(id), nil); err != nil {
		s.cfg.Log.Warn("the failure of a join is still stored", "err", err)
	}
}

// dismissFailures removes the failed joins through a mailbox to the given chat from memory and from the store.
func (s *Joins) dismissFailures(chat string) {
	for _, j := range s.list(func(j *join) bool { return j.state().Chat == chat && isMailFailure(j.state()) }) {
		s.mu.Lock()
		s.drop(j)
		s.mu.Unlock()
		s.deleteFailure(j.id)
	}
}
