package profile

import (
	"encoding/json"

	"github.com/demes-chat/demes/internal/storekey"
	"github.com/demes-chat/demes/internal/wire"
)

// valueChosenName names the profile value with the display name that the user chose most recently on any device,
// and when, as a wire.Profile. A name passed at startup is not such a choice.
var valueChosenName = storekey.NewProfile("name chosen", storekey.OfDevice, storekey.DeletedOnRestore)

// valueRenaming is the write-ahead record of ChooseName, which changes several values.
var valueRenaming = storekey.NewProfile("renaming", storekey.OfDevice, storekey.KeptOnRestore)

func (p *Profile) openChosenName() error {
	raw, err := p.values.Value(valueChosenName)
	if chosen := (&wire.Profile{}); err == nil && wire.Unmarshal(raw, chosen) == nil { // if it is corrupt, the chats supply it again
		p.chosen = chosen
	}
	return err
}

// ChosenName returns the display name that the user chose most recently on any device, with its timestamp. The
// timestamp is 0 if the user has chosen none.
func (p *Profile) ChosenName() *wire.Profile {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.chosen
}

// ChooseName persists a display name chosen at atMs (Unix ms), unless an equally recent or later choice is known.
func (p *Profile) ChooseName(name string, atMs int64) error {
	p.choosing.Lock()
	defer p.choosing.Unlock()
	if atMs <= p.ChosenName().GetChosenMs() {
		return nil
	}
	name, err := CleanName(name)
	if err != nil {
		return err
	}
	chosen := &wire.Profile{Name: name, ChosenMs: atMs}
	record, _ := json.Marshal(Draft{valueName: []byte(name), valueNameGuessed: nil, valueChosenName: wire.Marshal(chosen)}) // never fails
	if err := p.values.SetValue(valueRenaming, record); err != nil {
		return err
	}
	if err := redo(p.values, valueRenaming); err != nil {
		return err
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	p.name, p.guessed, p.chosen = name, false, chosen
	return nil
}
