package demes

import "fmt"

// Code is the stable name of an error that a user can meet. Outside tools
// branch on it; the words beside it may change.
type Code string

// The codes of the local API's problems.
const (
	CodeBadInput       Code = "bad-input"
	CodeTextEmpty      Code = "text-empty"
	CodeTextTooLong    Code = "text-too-long"
	CodeUnknownChat    Code = "unknown-chat"
	CodeUnknownMember  Code = "unknown-member"
	CodeUnknownJoin    Code = "unknown-join"
	CodeUnknownInvite  Code = "unknown-invite"
	CodeWrongPhase     Code = "wrong-phase"
	CodeNotAllowed     Code = "not-allowed"
	CodeInviteUsed     Code = "invite-used"
	CodeInviteExpired  Code = "invite-expired"
	CodeInviteRevoked  Code = "invite-revoked"
	CodeLinkMalformed  Code = "link-malformed"
	CodeUnreachable    Code = "unreachable"
	CodeRefused        Code = "refused"
	CodeChatFull       Code = "chat-full"
	CodeTooMany        Code = "too-many"
	CodeStorage        Code = "storage"
	CodeStorageFull    Code = "storage-full"
	CodeProfileInUse   Code = "profile-in-use"
	CodeProfileNewer   Code = "profile-newer"
	CodeProfileDamaged Code = "profile-damaged"
	CodePortTaken      Code = "port-taken"
	CodeStaleCopy      Code = "stale-copy"
	CodeDeviceRevoked  Code = "device-revoked"
	CodeNotHost        Code = "not-host"
	CodeShuttingDown   Code = "shutting-down"
	CodeInternal       Code = "internal"
	CodeNoKeys         Code = "no-keys"
	CodeUnknownMessage Code = "unknown-message"
	CodeUnknownFile    Code = "unknown-file"
	CodeFileTooLarge   Code = "file-too-large"
	CodeUnknownDevice  Code = "unknown-device"
	CodeNeedsUpdate    Code = "needs-update"
	CodeRestored       Code = "restored"
	CodeNoCall         Code = "no-call"
	CodeOverdue        Code = "overdue"
	CodeUnknownImport  Code = "unknown-import"
	CodeChatAmbiguous  Code = "chat-ambiguous"
	CodeDatesAmbiguous Code = "dates-ambiguous"
	CodePlaceUnsure    Code = "place-unsure"
	CodeUndelivered    Code = "undelivered"
	CodeIndexing       Code = "indexing"

	CodeLocked          Code = "locked"
	CodeWrongPassphrase Code = "wrong-passphrase"
	CodeNoPassphrase    Code = "no-passphrase"
	CodeNoWords         Code = "no-words"
	CodeNoAccountFile   Code = "no-account-file"
	CodeProfileExists   Code = "profile-exists"
	CodeNoKeychain      Code = "no-keychain"
)

// Error is an error for a user: what happened, and what to do next.
type Error struct {
	Code   Code
	Title  string // one short sentence: what is wrong
	Detail string // what to do about it
	Cause  error  // for the log; never shown to a user

	// CodedTitle and CodedDetail may be empty. Read them with TitleWords and DetailWords.
	CodedTitle, CodedDetail Words
}

func (e *Error) Error() string {
	text := e.Title
	if e.Detail != "" {
		text += ": " + e.Detail
	}
	if e.Cause != nil {
		text += fmt.Sprintf(" (%v)", e.Cause)
	}
	return text
}

func (e *Error) Unwrap() error { return e.Cause }

// Is reports whether target is an Error of the same code.
func (e *Error) Is(target error) bool {
	other, ok := target.(*Error)
	return ok && other.Code == e.Code
}

// Problem makes an Error.
func Problem(code Code, title, detail string) *Error {
	return &Error{Code: code, Title: title, Detail: detail}
}

// ProblemOf makes an Error whose texts may have values.
func ProblemOf(code Code, title, detail Words) *Error {
	return &Error{Code: code, Title: title.String(), Detail: detail.String(), CodedTitle: title, CodedDetail: detail}
}

// WithCause returns a copy of the error with another cause.
func (e *Error) WithCause(cause error) *Error {
	caused := *e
	caused.Cause = cause
	return &caused
}

// TitleWords returns the title with its values.
func (e *Error) TitleWords() Words { return wordsOf(e.Title, e.CodedTitle) }

// DetailWords returns the detail with its values.
func (e *Error) DetailWords() Words { return wordsOf(e.Detail, e.CodedDetail) }

// ShuttingDown is what every call returns once the program is closing.
func ShuttingDown() *Error {
	return Problem(CodeShuttingDown, "DeMes is closing", "Start DeMes again.")
}

// View is the error as the API shows it.
func (e *Error) View() *ProblemView {
	return &ProblemView{Code: e.Code, Title: e.Title, Detail: e.Detail, CodedTitle: e.TitleWords(), CodedDetail: e.DetailWords()}
}

// TitleWords returns the title with its values.
func (p ProblemView) TitleWords() Words { return wordsOf(p.Title, p.CodedTitle) }

// DetailWords returns the detail with its values.
func (p ProblemView) DetailWords() Words { return wordsOf(p.Detail, p.CodedDetail) }

// WithCodes returns a copy that has its codes, also if an earlier release has stored the problem. Nil stays nil.
func (p *ProblemView) WithCodes() *ProblemView {
	if p == nil {
		return nil
	}
	return ProblemOf(p.Code, p.TitleWords(), p.DetailWords()).View()
}
