package wire

import (
	"bytes"
	"fmt"
	"image/jpeg"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/demes-chat/demes"
)

// A change of the board travels beside a reaction, because 2b75ff3 throws away an amend of an
// unknown kind. This way it keeps the content, can supply it to others, and applies it after
// its update (spec/contents.md#the-board).

// PinEmoji is the reaction beside a change of the board. 2b75ff3 shows it at a pinned message.
const PinEmoji = "📌"

// BoardTarget returns the target of all changes of the board but pins. No event has this id.
func BoardTarget() demes.EventID {
	return demes.EventID{Device: demes.DeviceID(bytes.Repeat([]byte{0xff}, len(demes.DeviceID{}))), Seq: 1}
}

// BoardAmend returns the amend that carries a change of the board other than a pin.
func BoardAmend(change *BoardChange) *Amend {
	return &Amend{Target: PutRef(BoardTarget()), Kind: &Amend_Unreact{Unreact: PinEmoji}, Board: change}
}

// PinAmend returns the amend that pins a message, or unpins it.
func PinAmend(message demes.EventID, on bool) *Amend {
	a := &Amend{Target: PutRef(message), Kind: &Amend_Unreact{Unreact: PinEmoji}, Board: &BoardChange{Kind: &BoardChange_Pin{Pin: on}}}
	if on {
		a.Kind = &Amend_React{React: PinEmoji}
	}
	return a
}

// IsPin reports whether an amend pins or unpins its message.
func IsPin(a *Amend) bool {
	_, is := a.GetBoard().GetKind().(*BoardChange_Pin)
	return is
}

// IsTimerRequest reports whether an amend requests a timer for a private chat.
func IsTimerRequest(a *Amend) bool {
	_, is := a.GetBoard().GetKind().(*BoardChange_TimerS)
	return is
}

// ChangesChat reports whether an amend can change the title, the board or the pins. It may be nil.
func ChangesChat(a *Amend) bool { return a.GetBoard() != nil || IsPermanent(a) }

// IsUsersAmend reports whether a stored content is an edit, a deletion, a reaction or another amend of a message that
// a user expects to arrive. The steps of a call are of no use later.
func IsUsersAmend(plain []byte) bool {
	a := AmendIn(plain)
	return a != nil && a.GetBoard() == nil && a.GetAction().GetCallStep() == nil
}

// IsFallback reports whether a stored content only repeats a change of the board as a text.
func IsFallback(plain []byte) bool { return readStored(plain).GetFallback() }

// checkBoard checks the form of an amend that changes the board.
func checkBoard(a *Amend) error {
	valid := a.GetReact() == PinEmoji || a.GetUnreact() == PinEmoji
	switch kind := a.GetBoard().GetKind().(type) {
	case *BoardChange_Description:
		valid = valid && ValidDescription(kind.Description)
	case *BoardChange_Picture:
		valid = valid && ValidPicture(kind.Picture)
	case *BoardChange_Portrait:
		valid = valid && ValidPicture(kind.Portrait.GetPicture()) && kind.Portrait.GetChosenMs() > 0
	case *BoardChange_Mailbox:
		valid = valid && ValidMailbox(kind.Mailbox)
	case *BoardChange_SteadyHost:
		valid = valid && (len(kind.SteadyHost) == 0 || len(kind.SteadyHost) == len(demes.DeviceID{}))
	case *BoardChange_Anew:
		valid = valid && validAnew(kind.Anew)
	case nil: // of a newer release
		return nil
	}
	if !valid || IsPin(a) == (GetRef(a.GetTarget()) == BoardTarget()) {
		return fmt.Errorf("change of the board: %w", ErrMalformed)
	}
	return nil
}

func validAnew(says *Anew) bool {
	isMalformed := func(account []byte) bool { return len(account) != len(demes.AccountID{}) }
	return len(says.GetChat()) == len(demes.ChatID{}) && !slices.ContainsFunc(says.GetWithout(), isMalformed)
}

// ValidDescription reports whether a text can describe a chat: lines without control characters.
// An empty one removes the description.
func ValidDescription(text string) bool {
	isControl := func(r rune) bool { return r != '\n' && r != '\t' && unicode.IsControl(r) }
	return utf8.ValidString(text) && utf8.RuneCountInString(text) <= demes.MaxDescription && !strings.ContainsFunc(text, isControl)
}

// ValidPicture reports whether bytes can be the picture of a chat or a person: a small JPEG.
// None remove the picture.
func ValidPicture(picture []byte) bool {
	if len(picture) == 0 || len(picture) > demes.MaxPicture {
		return len(picture) == 0
	}
	size, err := jpeg.DecodeConfig(bytes.NewReader(picture))
	return err == nil && min(size.Width, size.Height) > 0 && max(size.Width, size.Height) <= demes.PictureSide
}
