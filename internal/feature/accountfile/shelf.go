package accountfile

import (
	"bytes"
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
	valueIndex = storekey.NewProfile("account files", storekey.OfDevice, storekey.KeptOnRestore)
	filePrefix = storekey.NewProfilePrefix("account file of ")
)

// index has the hash of each account's locator. Zero is the tombstone of a withdrawn file.
type index map[string]demes.Hash

// Shelf holds a server's account files. It is safe for concurrent use.
type Shelf struct {
	values profile.Values

	mu    sync.Mutex
	index index
}

// OpenShelf loads the index of the files. After an error the shelf is empty, and the members fill it again.
func OpenShelf(values profile.Values) (*Shelf, error) {
	s := &Shelf{values: values, index: index{}}
	return s, profile.LoadJSON(values, valueIndex, &s.index)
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
		return answerTo(s.put(account, demes.Hash{}, nil))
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
	return answerTo(s.put(account, locator, ask.GetSealed()))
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
	}
	if len(next) == len(s.index) {
		return nil
	}
	return s.setIndex(next)
}

func refusal(code demes.Code) *wire.JoinAnswer {
	return &wire.JoinAnswer{State: wire.JoinAnswer_REFUSED, Code: string(code)}
}

func answerTo(storeErr error) *wire.JoinAnswer {
	if storeErr != nil {
		return refusal(demes.CodeStorageFull)
	}
	return &wire.JoinAnswer{State: wire.JoinAnswer_WELCOME}
}
