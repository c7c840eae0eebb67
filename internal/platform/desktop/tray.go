package desktop

import "context"

// MaxTrayChats is how many chats the tray's menu lists. The tooltip counts them all.
const MaxTrayChats = 8

// TrayView is what the tray shows, in the user's language.
type TrayView struct {
	Tooltip    string
	Unread     bool       // the icon has a dot
	Chats      []TrayChat // at most MaxTrayChats
	Open, Quit string     // the labels of these two items
}

// TrayChat is a chat with unread messages in the tray's menu.
type TrayChat struct{ ID, Label string }

// TrayActions are what clicks in the tray do. They may take their time.
type TrayActions struct {
	Open func(chat string) // without a chat: only the window
	Quit func()            // returns when the node has left
}

// RunTray shows the views in the tray, if the system has one, until the context ends. A process
// can call it once.
func RunTray(ctx context.Context, views <-chan TrayView, do TrayActions) { runTray(ctx, views, do) }
