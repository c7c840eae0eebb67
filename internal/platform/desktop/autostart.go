package desktop

import "fmt"

// Autostart starts a program when the user logs in.
type Autostart struct {
	Name    string // of the entry: "demes", or that with a dash and a word for another profile
	Program string
	Args    []string
	Env     func(string) string
}

// IsOn reports whether the program starts. The user may have turned that off in the system's settings.
func (a Autostart) IsOn() bool { return a.isOn() }

// Set turns it on or off.
func (a Autostart) Set(on bool) error {
	if err := a.set(on); err != nil {
		return fmt.Errorf("change what starts with the computer: %w", err)
	}
	return nil
}
