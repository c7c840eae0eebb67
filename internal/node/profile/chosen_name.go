package profile

import "github.com/demes-chat/demes/internal/wire"

// valueChosenName has the name that the user has chosen last on any device, and when: a wire.Profile. The name
// that a start of this device gives is no such choice.
const valueChosenName = "name chosen"

func (p *Profile) openChosenName() error {
	raw, err := p.values.Value(valueChosenName)
	if chosen := (&wire.Profile{}); err == nil && wire.Unmarshal(raw, chosen) == nil { // otherwise the chats tell it again
		p.chosen = chosen
	}
	return err
}

// ChosenName returns that choice. Its time is 0 if there was none.
func (p *Profile) ChosenName() *wire.Profile {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.chosen
}

// ChooseName stores a name that was chosen at a time, unless a later choice is known.
func (p *Profile) ChooseName(name string, atMs int64) error {
	p.choosing.Lock()
	defer p.choosing.Unlock()
	if atMs <= p.ChosenName().GetChosenMs() {
		return nil
	}
	if err := p.SetName(name); err != nil {
		return err
	}
	chosen := &wire.Profile{Name: p.Name(), ChosenMs: atMs}
	if err := p.values.SetValue(valueChosenName, wire.Marshal(chosen)); err != nil {
		return err
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	p.chosen = chosen
	return nil
}
