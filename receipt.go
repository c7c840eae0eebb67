package demes

// The audience of a message is the other people who were in the chat when it settled, and still are or have got it.
// If there are none, it is the first person who has joined since, if they may see the message.

// ReceiptRun counts the receipts of the user's messages from one position on, up to the next run.
type ReceiptRun struct {
	From      uint64 `json:"from"`
	Audience  int    `json:"audience" doc:"The other people who were in the chat then, and still are or have got these messages. Without any, the first who joined since, if they may see these messages."`
	Delivered int    `json:"delivered" doc:"Those of them who have got the content."`
	Read      int    `json:"read" doc:"Those of them who have also read it."`
}

// ReceiptState is how far a message has come with one person.
type ReceiptState string

// The states of a receipt.
const (
	ReceiptJoinedLater ReceiptState = "joined_later" // the person is not in the message's audience
	ReceiptWaiting     ReceiptState = "waiting"      // none of their devices is known to have got its content
	ReceiptLacksFiles  ReceiptState = "lacks_files"  // they have got it, and are not known to hold all its files
	ReceiptDelivered   ReceiptState = "delivered"
	ReceiptRead        ReceiptState = "read"
)

// ReceiptView is one person's receipt of a message.
type ReceiptView struct {
	Account string       `json:"account"`
	Name    string       `json:"name"`
	State   ReceiptState `json:"state" enum:"joined_later,waiting,lacks_files,delivered,read"`
	Left    bool         `json:"left,omitempty" doc:"The person is no longer in the chat."`
	Has     bool         `json:"has,omitempty" doc:"With joined_later: the person has got the message with the history."`
}

// ReceiptsView lists the receipts of a message.
type ReceiptsView struct {
	Receipts []ReceiptView `json:"receipts" doc:"One for each person in the chat but the author, and for each who has left with the message, by name. Empty for another person's message without a position."`
}
