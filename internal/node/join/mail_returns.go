package join

import (
	"context"
	"encoding/json"
	"errors"
	"slices"
	"sync"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/platform/timing"
	"github.com/demes-chat/demes/internal/profile"
	"github.com/demes-chat/demes/internal/storekey"
	"github.com/demes-chat/demes/internal/wire"
	"github.com/demes-chat/demes/mls"
)

// A further device of a member asks to join in the chat's return box (spec/mail.md#returning-by-mail).

// returnKeysPrefix, followed by a chat's ID, names the profile value that holds returnKeys as JSON.
var returnKeysPrefix = storekey.NewPerChat("return-keys/", storekey.OfDevice)

// remailDelay is how long a return waits after a refusal or an unusable welcome before it reads the box again.
const remailDelay = 24 * time.Hour

// returnKeys are the secrets of the key package in a return's request. They are persisted, because the welcome
// usually arrives after a restart.
type returnKeys struct {
	Device string `json:"device"`
	Keys   []byte `json:"keys"`
}

// canReturnByMail reports whether the request to rejoin a chat can be left in its return box. A former device needs
// an invite first.
func (s *Joins) canReturnByMail(one profile.Return) bool {
	return !one.Again && len(one.ReturnKey) > 0 && s.canMailTo(one.Relays)
}

// loadOrStoreKeys gives a return the key package secrets of its earlier runs, or persists new ones.
func (j *join) loadOrStoreKeys() error {
	cfg, stored := j.joins.cfg, returnKeys{}
	raw, err := cfg.Store.Value(returnKeysPrefix.Of(j.chat))
	if err != nil {
		return err
	}
	if json.Unmarshal(raw, &stored) == nil && stored.Device == cfg.Profile.Device.String() && !cfg.Restored {
		j.keys, _ = mls.ParseKeyPackageSecrets(stored.Keys) // on failure new ones are made
		j.secrets = stored.Keys
	}
	if j.keys != nil {
		return nil
	}
	if err := j.makeKeys(); err != nil {
		return err
	}
	raw, _ = json.Marshal(returnKeys{cfg.Profile.Device.String(), j.secrets}) // never fails
	return cfg.Store.SetValue(returnKeysPrefix.Of(j.chat), raw)
}

// eraseReturnKeys wipes the persisted secrets of a return from the disk, if there are any.
func (s *Joins) eraseReturnKeys(chat demes.ChatID) error {
	raw, err := s.cfg.Store.Value(returnKeysPrefix.Of(chat))
	if err != nil || len(raw) == 0 {
		return err
	}
	return errors.Join(s.cfg.Store.SetValue(returnKeysPrefix.Of(chat), nil), s.cfg.Store.Erase())
}

// startMailingReturn keeps a return's request in the return box, until stop is called. It does so beside the rounds
// over links, each of which can take many seconds.
func (j *join) startMailingReturn(ctx context.Context, one profile.Return) (stop func()) {
	var addresses []string // none that can be dialled, because former members can read the box
	if wire.IsBrowser(j.joins.cfg.Network.Addresses()) {
		addresses = []string{wire.BrowserAddress}
	}
	request, route := j.signedRequest(nil, addresses), j.returnRoute(one)
	return runUntilStopped(ctx, func(ctx context.Context) {
		j.withRevocations(ctx, request, func(ctx context.Context) { j.mailReturn(ctx, route, request) })
	})
}

// withRevocations attaches the user's revocations to a request and runs exchange, anew after each further revocation,
// until ctx ends.
func (j *join) withRevocations(ctx context.Context, request *wire.JoinAsk, exchange func(context.Context)) {
	for ctx.Err() == nil {
		request.Revocations = j.revocations()
		wasCancelled := j.cancelled.Load()
		stop := runUntilStopped(ctx, exchange)
		j.awaitChange(ctx, len(request.Revocations), wasCancelled)
		stop()
	}
}

// runUntilStopped calls do in a goroutine. stop cancels it, and waits for it to return.
func runUntilStopped(ctx context.Context, do func(context.Context)) (stop func()) {
	ctx, cancel := context.WithCancel(ctx)
	var work sync.WaitGroup
	work.Go(func() { do(ctx) })
	return func() {
		cancel()
		work.Wait()
	}
}

// awaitChange returns when the number of the user's revocations differs from known, the join is cancelled or revived, or
// ctx ends.
func (j *join) awaitChange(ctx context.Context, known int, wasCancelled bool) {
	for len(j.revocations()) == known && j.cancelled.Load() == wasCancelled {
		select {
		case <-j.changed:
		case <-ctx.Done():
			return
		}
	}
}

// mailReturn posts a return's request and handles the responses, until ctx ends.
func (j *join) mailReturn(ctx context.Context, route wire.MailRoute, request *wire.JoinAsk) {
	for ok := true; ok; ok = timing.Sleep(ctx, remailDelay) {
		if refusal := j.exchangeByMail(ctx, route, request); refusal != nil {
			j.joins.cfg.Chats.SetOut(ctx, j.chat, refusal.GetOut())
			j.refuse(parseAnswer(refusal))
		}
	}
}

// CountUnmailedRevocations returns the number of chats that this device is joining by mail, and whose relays lack one
// of the user's revocations.
func (s *Joins) CountUnmailedRevocations() (chats int) {
	for _, j := range s.pending() {
		if j.state().Mailbox && int(j.mailedRevocations.Load()) < len(j.revocations()) {
			chats++
		}
	}
	return chats
}

// returnRoute returns the route to a chat's return box. It believes the known members, except the user's revoked
// devices, and the further devices of the same people, which may have replaced them.
func (j *join) returnRoute(one profile.Return) wire.MailRoute {
	cfg := j.joins.cfg
	route := wire.MailRoute{Scope: j.chat, Relays: one.Relays, Secrets: func(now int64) []demes.Hash { return wire.ReturnSecrets(one.ReturnKey, now) }}
	for _, c := range contactsOf(one) {
		if d := wire.Device(c.GetDevice()); !cfg.Revoked.Has(cfg.Profile.Account, d) {
			route.Believes = append(route.Believes, d)
		}
	}
	route.BelievesAccounts, route.IsRevoked = []demes.AccountID{cfg.Profile.Account}, cfg.Revoked.Has
	for _, c := range one.Contacts {
		account, isNamed := wire.Bytes32(c.Account)
		if isNamed && !slices.Contains(route.BelievesAccounts, demes.AccountID(account)) {
			route.BelievesAccounts = append(route.BelievesAccounts, demes.AccountID(account))
		}
	}
	return route
}

// explainReturn shows in a restored chat what its return by mail waits for. Such a chat is not listed as returning.
func (j *join) explainReturn(ctx context.Context) {
	j.explaining.Lock()
	defer j.explaining.Unlock()
	v, detail := j.state(), demes.Words("")
	if !j.returns || !v.Mailbox {
		return
	}
	if v.Problem != nil && !isTerminal(v) {
		detail = v.Problem.DetailWords()
	}
	if detail != j.explained {
		j.explained = detail
		j.joins.cfg.Chats.ExplainReturn(ctx, j.chat, detail)
	}
}

// unagreedProblem returns the user-facing notice that a return could use the chat's mailbox, if the user agreed.
func unagreedProblem() *demes.ProblemView {
	return demes.Problem(demes.CodeUnreachable, "A member has to be online",
		"You will join when a member is online. To join while all are offline, allow mailboxes in the network settings.").View()
}
