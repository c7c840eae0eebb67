package parse

import (
	"bufio"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"slices"
	"strconv"
	"time"

	"github.com/demes-chat/demes"
)

// telegram is one chat in the result.json that Telegram Desktop writes for a chat or for a whole account.
type telegram struct {
	text text
	zone *time.Location
	chat int // which chat of the file, from 0
}

// maxChats limits the chats of an account's export.
const maxChats = 100_000

// readTelegram selects the chosen chat of a Telegram export. If it has several and none is chosen, it lists them in the
// summary.
func (e *Export) readTelegram(t text, how Reading) error {
	var chats []demes.ExportedChat
	var places []int // of those in the file
	titles, place := namesakes{}, -1
	var count int
	skip := func(v *values) (err error) {
		place++
		count, err = v.skipList()
		return err
	}
	err := eachChat(t, skip, func(title string) error {
		if count > 0 {
			chats, places = append(chats, demes.ExportedChat{Title: titles.name(title, strconv.Itoa(place)), Messages: count}), append(places, place)
		}
		if len(chats) > maxChats {
			return tooLarge("It has more than 100,000 chats. Export only the one chat.")
		}
		return nil
	})
	if err != nil {
		return err
	}
	if len(chats) == 0 {
		return errNoMessages
	}
	e.Summary.Source = "telegram"
	at, err := chooseChat(chats, how.From)
	if at < 0 {
		slices.SortStableFunc(chats, func(a, b demes.ExportedChat) int { return b.Messages - a.Messages })
		e.Summary.Chats = chats
		return err
	}
	e.source = &telegram{t, how.Now.Location(), places[at]}
	return nil
}

// maxValueSize bounds what the decoder holds at once, in bytes. A message has its text twice, in many small parts.
const maxValueSize = 16 * MaxMessage

// values decodes JSON piece by piece.
type values struct {
	*json.Decoder
	bounded io.LimitedReader
}

func (v *values) next(into any) error {
	v.bounded.N = maxValueSize
	if err := v.Decode(into); v.bounded.N > 0 {
		return err
	}
	return errLongMessage
}

func (v *values) token() (json.Token, error) {
	v.bounded.N = maxValueSize
	token, err := v.Token()
	if v.bounded.N <= 0 {
		return nil, errLongMessage
	}
	return token, err
}

func (v *values) expect(want json.Delim) error {
	token, err := v.token()
	if err == nil && token != want {
		return errNoExport
	}
	return err
}

// skip reads past a value of any size.
func (v *values) skip() error {
	for depth := 0; ; {
		token, err := v.token()
		switch token {
		case json.Delim('{'), json.Delim('['):
			depth++
		case json.Delim('}'), json.Delim(']'):
			depth--
		}
		if err != nil || depth == 0 {
			return err
		}
	}
}

// list calls element for each element of a list, which must read it.
func (v *values) list(element func() error) error {
	if err := v.expect('['); err != nil {
		return err
	}
	for v.More() {
		if err := element(); err != nil {
			return err
		}
	}
	return v.expect(']')
}

// skipList reads past a list, and returns its length.
func (v *values) skipList() (count int, err error) {
	var element json.RawMessage
	err = v.list(func() error {
		count++
		return v.next(&element)
	})
	return count, err
}

// object calls field for each key of an object, which must read its value.
func (v *values) object(field func(key any) error) error {
	if err := v.expect('{'); err != nil {
		return err
	}
	for v.More() {
		key, err := v.token()
		if err == nil {
			err = field(key)
		}
		if err != nil {
			return err
		}
	}
	return v.expect('}')
}

// eachChat calls visit for each chat of an export. visit must read the list of its messages from v. Then it calls
// end, because the title may follow the messages.
func eachChat(t text, visit func(v *values) error, end func(title string) error) error {
	err := t.read(func(r *bufio.Reader) error {
		v := &values{bounded: io.LimitedReader{R: r, N: maxValueSize}}
		v.Decoder = json.NewDecoder(&v.bounded)
		w := &chatWalker{v: v, visit: visit, end: end}
		if err := w.chat(true); err != nil || w.isExport {
			return err
		}
		return errNoExport
	})
	var syntax *json.SyntaxError
	var misfit *json.UnmarshalTypeError
	switch {
	case errors.Is(err, io.EOF), errors.As(err, &syntax) && syntax.Error() == "unexpected end of JSON input":
		return io.ErrUnexpectedEOF
	case errors.As(err, &syntax) || errors.As(err, &misfit):
		return refuse("Its JSON is not as Telegram Desktop writes it (%v).", err)
	}
	return err
}

// chatWalker finds the chats in an export.
type chatWalker struct {
	v        *values
	visit    func(v *values) error
	end      func(title string) error
	isExport bool
}

// chat reads the object of a chat. The outermost one may instead be an account, with lists of chats.
func (w *chatWalker) chat(isOutermost bool) error {
	var name, kind string
	hasMessages := false
	err := w.v.object(func(key any) error {
		switch {
		case key == "name":
			return w.v.next(&name)
		case key == "type":
			return w.v.next(&kind)
		case key == "messages":
			w.isExport, hasMessages = true, true
			return w.visit(w.v)
		case isOutermost && (key == "chats" || key == "left_chats"):
			w.isExport = true
			return w.v.object(w.listOfChats)
		}
		return w.v.skip()
	})
	if err != nil || !hasMessages {
		return err
	}
	return w.end(cmp.Or(name, untitled[kind], deletedAccount))
}

func (w *chatWalker) listOfChats(key any) error {
	if key != "list" {
		return w.v.skip()
	}
	return w.v.list(func() error { return w.chat(false) })
}

// untitled names the kinds of chats that have no name in an export.
var untitled = map[string]string{"saved_messages": "Saved Messages", "replies": "Replies", "verification_codes": "Verification Codes"}

// errChatRead ends the walk after the chosen chat.
var errChatRead = errors.New("the chat has been read")

func (t *telegram) each(do func(entry) error) error {
	place := -1
	err := eachChat(t.text, func(v *values) error {
		place++
		if place < t.chat {
			_, err := v.skipList()
			return err
		}
		return cmp.Or(t.messages(v, do), errChatRead)
	}, func(string) error { return nil })
	if errors.Is(err, errChatRead) {
		return nil
	}
	return err
}

// messages calls do for each element of a chat's list of messages.
func (t *telegram) messages(v *values, do func(entry) error) error {
	people, number := namesakes{}, 0
	return v.list(func() error {
		number++
		var m telegramMessage
		if err := v.next(&m); err != nil {
			return err
		}
		e, hasDate := m.entry(t.zone)
		e.number = number
		if _, id := m.author(); e.leftOut == "" {
			e.Name = people.name(e.Name, id)
		}
		if !hasDate && e.leftOut == "" {
			return refuse("Its message number %d has no date that can be read.", number)
		}
		return do(e)
	})
}

// namesakes has the ids of the people with each name.
type namesakes map[string][]string

// name numbers the second person of a name, and further ones.
func (n namesakes) name(name, id string) string {
	name, id = cleanName(name), id[:min(len(id), maxName)]
	at := slices.Index(n[name], id)
	if at < 0 {
		at = len(n[name])
		n[name] = append(n[name], id)
	}
	if at == 0 {
		return name
	}
	return fmt.Sprintf("%.90s #%d", name, at+1)
}
