package live

// The types of the events that several components publish.
const (
	EventReset   = "reset"   // the UI reloads everything
	EventAccount = "account" // it reloads the account
)
