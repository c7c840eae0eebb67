//go:build !linux

package desktop

import "github.com/gen2brain/beeep"

// Notify says that there is a new message, but not what it says: the text could
// become the argument of another program, which other users of the machine can see.
func Notify(string, string) error {
	beeep.AppName = "DeMes"
	return beeep.Notify("DeMes", UserLanguage().Say("You have new messages."), "")
}
