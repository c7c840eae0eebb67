package desktop

// Notifier shows the system's notifications, one for each chat. Several goroutines may use it.
type Notifier interface {
	// Show shows a notification in place of the chat's last one. With sound, the system plays its own.
	Show(chat, title, text string, sound bool) error
	// Withdraw removes the chat's notification.
	Withdraw(chat string)
	// Close ends the notifier. Clicks have no effect afterwards.
	Close()
}

// NewNotifier returns a notifier that does nothing until it is used. Where the system reports
// clicks, it calls open, which may take its time.
func NewNotifier(open func(chat string)) Notifier { return newNotifier(open) }
