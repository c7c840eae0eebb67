package mailbox

import (
	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/wire"
)

// What is for one device lies under a secret that only this device reads. The others get at most its label
// (spec/mail.md#annexes).

// Annex is a signed letter for one reader. The caller posts it before the letter or slip that has it, to the same
// relays, and reports success only for all together.
type Annex struct {
	Secret demes.Hash
	Raw    []byte
}

// annexBodies collects the contents of annexes, by their readers.
type annexBodies map[demes.DeviceID]*wire.LetterBody

func (all annexBodies) of(reader demes.DeviceID) *wire.LetterBody {
	if all[reader] == nil {
		all[reader] = &wire.LetterBody{}
	}
	return all[reader]
}

// signAnnexes returns the annexes that go with a letter under a secret.
func (lg localLog) signAnnexes(secret demes.Hash, all annexBodies) (annexes []Annex) {
	for _, reader := range demes.SortedDevices(all) {
		body := all[reader]
		body.Chat = lg.facts.RawChatID()
		body.Have = &wire.Have{Head: wire.PutHead(lg.facts.State().Head), Version: &wire.Version{Release: wire.Release}}
		annexes = append(annexes, Annex{wire.AnnexSecret(secret, reader), wire.SealLetter(lg.facts.Config().Key, body)})
	}
	return annexes
}

// isAnnex reports whether a letter says nothing of its sender but its head.
func (l *letter) isAnnex() bool { return l.GetNumber() == 0 }

// labelsOf returns what all readers get of some enclosures.
func labelsOf(enclosures []*wire.Enclosure) (labels []*wire.Enclosure) {
	for _, one := range enclosures {
		labels = append(labels, one.Label())
	}
	return labels
}
