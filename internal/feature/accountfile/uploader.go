package accountfile

import (
	"cmp"
	"context"
	"errors"
	"log/slog"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/platform/timing"
	"github.com/demes-chat/demes/internal/profile"
	"github.com/demes-chat/demes/internal/storekey"
	"github.com/demes-chat/demes/internal/wire"
)

const (
	// refreshInterval renews the members' addresses in a file, and reveals a withdrawal by another device.
	refreshInterval = 24 * time.Hour
	askTimeout      = 10 * time.Second
	// fewContacts is how many members a chat lists if the file would be too large otherwise.
	fewContacts = 3
)

// sizes are the forms of a file, the fullest first. The first that fits is stored.
var sizes = []struct {
	maxContacts int
	hasStars    bool
}{{profile.MaxReturnContacts, true}, {fewContacts, true}, {fewContacts, false}}

var retryBackoff = timing.Backoff[time.Duration]{Min: 2 * time.Second, Max: time.Hour}

var (
	// valueChoice is a JSON boolean. Without one the file is stored: agreeing to a server includes that.
	valueChoice   = storekey.NewProfile("account file choice", storekey.Setting, storekey.DeletedOnRestore)
	valueProgress = storekey.NewProfile("account file uploads", storekey.OfDevice, storekey.DeletedOnRestore)
)

var (
	errNoServer = demes.Problem(demes.CodeWrongPhase, "None of your chats has a server", "Save a backup file instead.")
	errRefused  = demes.Problem(demes.CodeRefused, "The server does not store your list of chats", "Ask whoever runs it to update DeMes.")
	errFull     = demes.Problem(demes.CodeStorageFull, "The server has no room for your list of chats", "Tell whoever runs it.")
	errTooMany  = demes.Problem(demes.CodeTooMany, "You have too many chats for the server’s list", "Save a backup file instead.")
)

// Server is a server in one of the user's chats.
type Server struct {
	Keeper   demes.DeviceID
	Origin   string
	IsOnline bool
	IsInUse  bool // a chat uses it. Only then does it get the file; a withdrawal goes to all
}

// Account gives the Uploader access to the node.
type Account interface {
	Servers() []Server
	// Fingerprint changes when the file should.
	Fingerprint() demes.Hash
	// Chats returns what a new device needs to return to each chat.
	Chats(ctx context.Context) ([]profile.Return, error)
	// Merge adopts the facts in another device's file.
	Merge(ctx context.Context, other *profile.Document) error
	Ask(ctx context.Context, to wire.Target, request []byte) ([]byte, error)
}

// Config holds the dependencies of an Uploader.
type Config struct {
	Values    profile.Values
	Me        *profile.Profile
	Account   Account
	OnChanged func() // the view has changed
	Now       func() demes.Now
	Log       *slog.Logger
}

// upload is what this device knows of one server. It is stored as JSON under its field names.
type upload struct {
	OwesChoice  bool       `json:",omitempty"` // the server has yet to get the user's latest answer
	Fingerprint demes.Hash `json:",omitzero"`  // of what was stored
	File        demes.Hash `json:",omitzero"`  // the hash of the last file that this device has seen there
	StoredAt    int64      `json:",omitempty"` // Unix ms
	Stamps      stamps     `json:",omitzero"`  // the highest with which the server has answered this device
}

type failure struct {
	problem *demes.ProblemView // nil: no answer
	delay   time.Duration
	retryAt int64 // Mono ms
}

// Uploader keeps the user's account file current at their servers, or withdraws it. It is safe for concurrent use.
type Uploader struct {
	cfg Config

	mu       sync.Mutex
	choice   bool
	choices  int               // counts the changes of choice, so that the answer to an earlier request is dropped
	uploads  map[string]upload // by keeper
	failures map[demes.DeviceID]failure
}

// OpenUploader loads the user's answer. If it cannot be read, nothing is stored until they choose again.
func OpenUploader(cfg Config) *Uploader {
	u := &Uploader{cfg: cfg, choice: true, uploads: map[string]upload{}, failures: map[demes.DeviceID]failure{}}
	if err := errors.Join(profile.LoadJSON(cfg.Values, valueChoice, &u.choice), profile.LoadJSON(cfg.Values, valueProgress, &u.uploads)); err != nil {
		cfg.Log.Warn("the state of the account file cannot be read", "err", err)
		u.choice = false
	}
	return u
}

// Choose persists whether the servers store the file. Any device can withdraw it; only one with the words stores it.
func (u *Uploader) Choose(use bool) error {
	servers := u.cfg.Account.Servers()
	if use && !slices.ContainsFunc(servers, func(s Server) bool { return s.IsInUse }) {
		return errNoServer
	}
	if use && !u.cfg.Me.HasWords() {
		return profile.NoWordsError()
	}
	u.mu.Lock()
	defer u.mu.Unlock()
	next := map[string]upload{}
	for _, s := range servers {
		next[s.Keeper.String()] = upload{OwesChoice: true, StoredAt: u.uploads[s.Keeper.String()].StoredAt}
	}
	return u.setChoice(use, next)
}

// setChoice persists the uploads first, so that a crash loses no withdrawal that was acknowledged. u.mu must be held.
func (u *Uploader) setChoice(use bool, uploads map[string]upload) error {
	if err := profile.SaveJSON(u.cfg.Values, valueProgress, uploads); err != nil {
		return err
	}
	if err := profile.SaveJSON(u.cfg.Values, valueChoice, use); err != nil {
		return err
	}
	u.choice, u.uploads = use, uploads
	u.choices++
	clear(u.failures)
	return nil
}

// View returns the user's answer and each server's state, or nil if no server is in use or has the file.
func (u *Uploader) View() *demes.ServerFileView {
	servers := u.cfg.Account.Servers()
	if len(servers) == 0 {
		return nil
	}
	fingerprint := u.cfg.Account.Fingerprint()
	u.mu.Lock()
	defer u.mu.Unlock()
	v := &demes.ServerFileView{Use: new(u.choice)}
	for _, s := range servers {
		last := u.uploads[s.Keeper.String()]
		if !s.IsInUse && last.StoredAt == 0 {
			continue
		}
		one := demes.ServerFileState{Origin: s.Origin, Problem: u.failures[s.Keeper].problem}
		one.Waits = s.isDue(u.stores(), last, last.Fingerprint != fingerprint)
		if last.StoredAt != 0 {
			one.StoredAt = new(time.UnixMilli(last.StoredAt).UTC())
		}
		v.Servers = append(v.Servers, one)
	}
	if len(v.Servers) == 0 {
		return nil
	}
	return v
}

// isDue reports whether the server should get the file or, if this device stores none, a withdrawal.
func (s Server) isDue(stores bool, last upload, isOutdated bool) bool {
	if !stores {
		return last.OwesChoice
	}
	return s.IsInUse && (last.OwesChoice || isOutdated)
}

// stores reports whether this device uploads the file. u.mu must be held.
func (u *Uploader) stores() bool { return u.choice && u.cfg.Me.HasWords() }

// Review sends what is due to the servers that are online. One goroutine calls it, every few seconds.
func (u *Uploader) Review(ctx context.Context) {
	u.mu.Lock()
	stores, choices, uploads := u.stores(), u.choices, maps.Clone(u.uploads)
	u.mu.Unlock()
	owes := slices.ContainsFunc(slices.Collect(maps.Values(uploads)), func(one upload) bool { return one.OwesChoice })
	if !stores && !owes {
		return
	}
	servers := u.cfg.Account.Servers()
	if len(servers) == 0 {
		return
	}
	fingerprint := u.cfg.Account.Fingerprint()
	// A server that has had the file goes first: it knows whether another device has withdrawn it.
	slices.SortStableFunc(servers, func(a, b Server) int {
		return cmp.Compare(uploads[b.Keeper.String()].StoredAt, uploads[a.Keeper.String()].StoredAt)
	})
	for _, s := range servers {
		last := uploads[s.Keeper.String()]
		age := time.UnixMilli(u.cfg.Now().Wall).Sub(time.UnixMilli(last.StoredAt)).Abs() // the date may have been corrected
		isOutdated := last.Fingerprint != fingerprint || age > refreshInterval
		if !s.isDue(stores, last, isOutdated) || !u.mayAsk(s, choices) {
			continue
		}
		var next upload
		var err error
		if stores {
			next, err = u.store(ctx, s, last, fingerprint)
		} else {
			next, err = u.withdraw(ctx, s)
		}
		u.record(s, choices, next, err)
		u.cfg.OnChanged()
	}
}

// Compare takes the stamps that a server reports for the account. If they have gone back, the server was restored, and
// gets the user's choice or the file again.
func (u *Uploader) Compare(keeper demes.DeviceID, reported *wire.ShelfStamps) {
	u.mu.Lock()
	defer u.mu.Unlock()
	last, there := u.uploads[keeper.String()], stampsOf(reported)
	switch {
	case there.Chosen < last.Stamps.Chosen:
		last.OwesChoice = true
	case there.Stored < last.Stamps.Stored:
		last.Fingerprint = demes.Hash{}
	default:
		return
	}
	u.uploads[keeper.String()] = last
	u.choices++ // a request that is under way would undo this
	if err := profile.SaveJSON(u.cfg.Values, valueProgress, u.uploads); err != nil {
		u.cfg.Log.Warn("that a server has lost the account file is not stored", "err", err)
	}
}

func (u *Uploader) withdraw(ctx context.Context, s Server) (upload, error) {
	answer, err := u.ask(ctx, s, &wire.AccountFileAsk{})
	return upload{Stamps: stampsOf(answer.GetShelf())}, err
}

func (u *Uploader) mayAsk(s Server, choices int) bool {
	u.mu.Lock()
	defer u.mu.Unlock()
	return s.IsOnline && choices == u.choices && u.failures[s.Keeper].retryAt <= u.cfg.Now().Mono
}

// store uploads the file. If the server has another device's file, store merges that, and the next review uploads.
func (u *Uploader) store(ctx context.Context, s Server, last upload, fingerprint demes.Hash) (upload, error) {
	keys := KeysOf(u.cfg.Me.Seed())
	sealed, err := u.build(ctx, keys)
	if err != nil {
		return last, err
	}
	locator := hashOfLocator(keys.locator)
	answer, err := u.ask(ctx, s, &wire.AccountFileAsk{Locator: locator[:], Sealed: sealed, Replaces: last.File[:], Agrees: last.OwesChoice})
	if err != nil {
		return last, err
	}
	if answer.GetState() == wire.JoinAnswer_WELCOME {
		seen := stampsOf(answer.GetShelf())
		if !last.OwesChoice { // the server may be a restored one that has yet to be checked
			seen.Chosen = max(seen.Chosen, last.Stamps.Chosen)
		}
		return upload{Fingerprint: fingerprint, File: demes.Sum(sealed), StoredAt: u.cfg.Now().Wall, Stamps: seen}, nil
	}
	if demes.Sum(answer.GetAccountFile()) == last.File {
		return last, errRefused
	}
	last.File, last.Fingerprint = demes.Sum(answer.GetAccountFile()), demes.Hash{}
	return last, u.merge(ctx, keys, answer.GetAccountFile())
}

// merge ignores a file that cannot be read, which is then replaced.
func (u *Uploader) merge(ctx context.Context, keys *Keys, sealed []byte) error {
	plain, err := keys.open(sealed)
	if err != nil {
		return nil
	}
	other, err := profile.ReadSeedlessExport(plain, u.cfg.Me.Seed())
	if err != nil {
		return nil
	}
	return u.cfg.Account.Merge(ctx, other.Document())
}

func (u *Uploader) build(ctx context.Context, keys *Keys) ([]byte, error) {
	chats, err := u.cfg.Account.Chats(ctx)
	if err != nil {
		return nil, err
	}
	for _, size := range sizes {
		for i := range chats {
			chats[i].Contacts = chats[i].Contacts[:min(len(chats[i].Contacts), size.maxContacts)]
		}
		plain, err := u.cfg.Me.SeedlessExport(chats, size.hasStars)
		if err != nil {
			return nil, err
		}
		if sealed, err := keys.seal(plain); !errors.Is(err, errTooLarge) {
			return sealed, err
		}
	}
	return nil, errTooMany
}

var errWithdrawn = errors.New("another device has withdrawn the account file")

// ask returns a server's answer, or its refusal as an error.
func (u *Uploader) ask(ctx context.Context, s Server, ask *wire.AccountFileAsk) (*wire.JoinAnswer, error) {
	ctx, cancel := context.WithTimeout(ctx, askTimeout)
	defer cancel()
	raw, err := u.cfg.Account.Ask(ctx, wire.Target{Device: s.Keeper[:]}, wire.Marshal(&wire.JoinAsk{AccountFile: ask}))
	answer := &wire.JoinAnswer{}
	if err == nil {
		err = wire.Unmarshal(raw, answer)
	}
	hasFile := answer.GetState() == wire.JoinAnswer_WAITING && len(answer.GetAccountFile()) > 0 && len(ask.GetSealed()) > 0
	switch code := demes.Code(answer.GetCode()); {
	case err != nil || answer.GetState() == wire.JoinAnswer_WELCOME || hasFile:
		return answer, err
	case code == demes.CodeNoAccountFile && !ask.GetAgrees() && len(ask.GetSealed()) > 0:
		return nil, errWithdrawn
	case code == demes.CodeTooMany:
		return nil, errors.New("the server is busy")
	case code == demes.CodeStorageFull:
		return nil, errFull
	}
	return nil, errRefused
}

// record persists the result of a request, unless the user has chosen anew since it began.
func (u *Uploader) record(s Server, choices int, next upload, err error) {
	u.mu.Lock()
	defer u.mu.Unlock()
	if choices != u.choices {
		return
	}
	if errors.Is(err, errWithdrawn) {
		err = u.setChoice(false, u.withdrawals())
	} else if err == nil {
		u.uploads[s.Keeper.String()] = next
		err = profile.SaveJSON(u.cfg.Values, valueProgress, u.uploads)
	}
	if err == nil {
		delete(u.failures, s.Keeper)
		return
	}
	u.cfg.Log.Debug("the account file is not current at a server", "server", s.Keeper.Short(), "err", err)
	failed := failure{delay: retryBackoff.Next(u.failures[s.Keeper].delay)}
	failed.retryAt = u.cfg.Now().Mono + failed.delay.Milliseconds()
	if known, isKnown := errors.AsType[*demes.Error](err); isKnown && known.Code != demes.CodeUnreachable {
		failed.problem = known.View()
	}
	u.failures[s.Keeper] = failed
}

// withdrawals returns what is owed to the servers at which this device has stored the file. u.mu must be held.
func (u *Uploader) withdrawals() map[string]upload {
	all := map[string]upload{}
	for keeper := range u.uploads {
		all[keeper] = upload{OwesChoice: true}
	}
	return all
}
