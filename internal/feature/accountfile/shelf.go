package accountfile

import (
	"bytes"
	"errors"
	"maps"
	"sync"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/profile"
	"github.com/demes-chat/demes/internal/storekey"
	"github.com/demes-chat/demes/internal/wire"
)

// maxGuestFiles bounds the files of a server. The people of its home chats can always store one.
const maxGuestFiles = 2048

var (
	valueIndex  = storekey.NewProfile("account files", storekey.OfDevice, storekey.KeptOnRestore)
	valueStamps = storekey.NewProfile("account file stamps", storekey.OfDevice, storekey.KeptOnRestore)
	filePrefix  = storekey.NewProfilePrefix("account file of ")
)

// index has the hash of each account's locator. Zero is the tombstone of a withdrawn file.
type index map[string]demes.Hash

// stamps date an account's file or tombstone, in the server's Unix ms; see wire.ShelfStamps.
type stamps struct {
	Stored int64 `json:",omitempty"`
	Chosen int64 `json:",omitempty"`
}

func stampsOf(m *wire.ShelfStamps) stamps { return stamps{m.GetStoredMs(), m.GetChosenMs()} }

func (s stamps) encode() *wire.ShelfStamps {
	return &wire.ShelfStamps{StoredMs: s.Stored, ChosenMs: s.Chosen}
}

// Shelf holds a server's account files. It is safe for concurrent use.
type Shelf struct {
	values profile.Values
	now    func() demes.Now

	mu     sync.Mutex
	index  index
	stamps map[string]stamps // by account
}

// OpenShelf loads the index of the files. After an error the shelf is empty, and the members fill it again.
func OpenShelf(values profile.Values, now func() demes.Now) (*Shelf, error) {
	s := &Shelf{values: values, now: now, index: index{}, stamps: map[string]stamps{}}
	if err := profile.LoadJSON(values, valueIndex, &s.index); err != nil {
		return s, err
	}
	return s, profile.LoadJSON(values, valueStamps, &s.stamps)
}

// Stamps dates an account's file or tombstone.
func (s *Shelf) Stamps(account demes.AccountID) *wire.ShelfStamps {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.stamps[account.String()].encode()
}

// Lookup returns the file that has a locator, or nil.
func (s *Shelf) Lookup(locator string) ([]byte, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	owner, isKnown := s.index.ownerOf(hashOfLocator(locator))
	if !isKnown {
		return nil, nil
	}
	return s.values.Value(filePrefix.With(owner))
}

func (all index) ownerOf(locator demes.Hash) (string, bool) {
	for account, own := range all {
		if own == locator {
			return account, true
		}
	}
	return "", false
}

// Handle stores or withdraws the file of an account. The caller has checked that the sender is one of its devices, in
// a chat of this server. isAtHome says that one such chat is a home chat.
func (s *Shelf) Handle(from demes.AccountID, isAtHome bool, ask *wire.AccountFileAsk) *wire.JoinAnswer {
	s.mu.Lock()
	defer s.mu.Unlock()
	account, locator := from.String(), wire.HashOf(ask.GetLocator())
	stored, isListed := s.index[account]
	if !isListed && !isAtHome && len(s.index) >= maxGuestFiles {
		return refusal(demes.CodeStorageFull)
	}
	if len(ask.GetSealed()) == 0 {
		return s.store(account, demes.Hash{}, nil, true)
	}
	owner, isTaken := s.index.ownerOf(locator)
	isAnothers := isTaken && owner != account
	isMalformed := locator == (demes.Hash{}) || len(ask.GetSealed()) > wire.MaxAccountFile
	if isAnothers || isMalformed {
		return refusal(demes.CodeRefused)
	}
	if isWithdrawn := isListed && stored == (demes.Hash{}); isWithdrawn && !ask.GetAgrees() {
		return refusal(demes.CodeNoAccountFile)
	}
	current, _ := s.values.Value(filePrefix.With(account)) // one that cannot be read is replaced
	if hash := demes.Sum(current); len(current) > 0 && !bytes.Equal(ask.GetReplaces(), hash[:]) {
		return &wire.JoinAnswer{State: wire.JoinAnswer_WAITING, AccountFile: current}
	}
	return s.store(account, locator, ask.GetSealed(), ask.GetAgrees())
}

// store persists a file or tombstone, and then its stamps. s.mu must be held.
func (s *Shelf) store(account string, locator demes.Hash, sealed []byte, isChoice bool) *wire.JoinAnswer {
	if s.put(account, locator, sealed) != nil {
		return refusal(demes.CodeStorageFull)
	}
	next := s.stamps[account]
	next.Stored = max(s.now().Wall, next.Stored+1)
	if isChoice {
		next.Chosen = next.Stored
	}
	s.stamps[account] = next
	if profile.SaveJSON(s.values, valueStamps, s.stamps) != nil {
		return refusal(demes.CodeStorageFull)
	}
	return &wire.JoinAnswer{State: wire.JoinAnswer_WELCOME, Shelf: next.encode()}
}

// put writes the index first, so that a crash leaves no file that it does not list. s.mu must be held.
func (s *Shelf) put(account string, locator demes.Hash, sealed []byte) error {
	if stored, isListed := s.index[account]; !isListed || stored != locator {
		next := maps.Clone(s.index)
		next[account] = locator
		if err := s.setIndex(next); err != nil {
			return err
		}
	}
	return s.values.SetValue(filePrefix.With(account), sealed)
}

func (s *Shelf) setIndex(next index) error {
	err := profile.SaveJSON(s.values, valueIndex, next)
	if err == nil {
		s.index = next
	}
	return err
}

// Retain deletes the files and tombstones of all accounts but the given ones.
func (s *Shelf) Retain(people map[string]bool) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	next := maps.Clone(s.index)
	for account := range s.index {
		if people[account] {
			continue
		}
		if err := s.values.SetValue(filePrefix.With(account), nil); err != nil {
			return err
		}
		delete(next, account)
		delete(s.stamps, account)
	}
	if len(next) == len(s.index) {
		return nil
	}
	return errors.Join(s.setIndex(next), profile.SaveJSON(s.values, valueStamps, s.stamps))
}

func refusal(code demes.Code) *wire.JoinAnswer {
	return &wire.JoinAnswer{State: wire.JoinAnswer_REFUSED, Code: string(code)}
}
