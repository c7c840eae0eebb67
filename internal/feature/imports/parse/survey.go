package parse

import (
	"bufio"
	"math"
	"regexp"
	"sort"
	"strings"
	"time"

	"github.com/demes-chat/demes"
)

// WhatsApp's text does not mark where a message ends, and people type and paste dates too. So the first pass collects
// all lines that look like the beginning of a record, and learns from them how the file writes its stamps. A line that
// differs from that, or that does not fit between its neighbours, stays in the message before it.

const (
	// maxCandidates leaves as many of WhatsApp's own lines as there can be messages.
	maxCandidates = 2 * MaxMessages
	// maxShapes limits the shapes that are tracked. A stamp of a further one is text.
	maxShapes = 1000
	// minJoined is how many messages it takes for a second shape or order to count, as in two exports that were joined.
	minJoined = 20
	// titleLines is how many lines may come before the first stamp.
	titleLines = 100
	// maxDisorder is how far a record may be out of order without raising a doubt, in seconds. Messages are listed as
	// they arrived, and phones travel.
	maxDisorder = int64(2 * day / time.Second)
)

// candidate is a line that begins with a stamp. It is small, because a file can have millions.
type candidate struct {
	at          int64 // Unix seconds, once the order of the dates is known
	line        int32
	author      int32 // an index of survey.authors; noAuthor: it has no name
	rest        int32 // the offset of what follows the stamp
	date        [3]int16
	clock       [3]int8
	shape       int16 // an index of survey.shapes
	padding     padding
	notice      noticeKind // for a line without a name
	isMarked    bool       // a direction mark follows the name, so an iPhone may have written it
	isContinued bool       // a line without a stamp follows
	isText      bool       // it is a part of the message before it
}

const noAuthor = -1

// shapeUse is what is known of the stamps that have one shape.
type shapeUse struct {
	shape
	clock       clock
	isWide      bool
	messages    int
	first, last int // candidates
	paddings    [2 * paddedNumbers]int
}

// survey is the result of the first pass over a WhatsApp text.
type survey struct {
	now        time.Time
	has        func(file string) bool
	candidates []candidate
	shapes     []*shapeUse
	shapeIndex map[shape]int16
	authors    map[string]int32
	votes      votes
	language   *language
	readings   []demes.DateReading
}

var (
	errNoExport   = refuse("It is neither a chat that WhatsApp has exported, as text or ZIP, nor the result.json of Telegram Desktop, nor a chat that DeMes has saved.")
	errMonthNames = refuse("Its dates have the names of months, as WhatsApp wrote them years ago. DeMes reads only dates in numbers. Export the chat again.")

	// withMonthName matches such lines as "3:45PM, Mar 20 - Ann: text" and "[20 Mar 2014 15:45] Ann: text".
	withMonthName = regexp.MustCompile(`^\W{0,3}(?:\d{1,2}[:.]\d\d\D{0,7})?(?:\d{1,2}\.?[ -](?:de )?\pL{3,}|\pL{3,}\.? \d{1,2}\b).{0,30}?(?: -|\]|\d:|M:) [^:]+: `)
)

// eachLine calls do for each line of a text, counted from 1.
func eachLine(t text, do func(number int, line string) error) error {
	return t.read(func(r *bufio.Reader) error {
		lines := bufio.NewScanner(r)
		lines.Buffer(nil, MaxMessage+1024)
		for number := 1; lines.Scan(); number++ {
			if err := do(number, lines.Text()); err != nil {
				return err
			}
		}
		return lines.Err()
	})
}

// surveyText finds the lines with which the records of a WhatsApp text begin.
func surveyText(t text, how Reading, has func(file string) bool) (*survey, error) {
	s := &survey{now: how.Now, has: has, shapeIndex: map[shape]int16{}, authors: map[string]int32{}, votes: votes{}}
	noStamps := errNoExport
	err := eachLine(t, func(number int, line string) error {
		switch {
		case len(s.candidates) == maxCandidates:
			return errManyMessages
		case s.add(number, line):
		case len(s.candidates) > 0:
			last := &s.candidates[len(s.candidates)-1]
			last.isContinued = last.isContinued || trim(line) != ""
		case number > titleLines:
			return noStamps
		case withMonthName.MatchString(line):
			noStamps = errMonthNames
		}
		return nil
	})
	if err != nil {
		return nil, err
	}
	if len(s.candidates) == 0 {
		return nil, noStamps
	}
	s.language = s.votes.winner()
	s.rejectOtherShapes()
	if err := s.readDates(how.Dates); err != nil {
		return nil, err
	}
	s.rejectMisfits()
	return s, nil
}

// add records a line as a candidate, and reports whether it is one.
func (s *survey) add(number int, line string) bool {
	st, rest, found := cutStamp(line)
	if !found {
		return false
	}
	index, isKnown := s.shapeIndex[st.shape]
	if !isKnown && len(s.shapes) == maxShapes {
		return false
	}
	if !isKnown {
		index = int16(len(s.shapes))
		s.shapeIndex[st.shape], s.shapes = index, append(s.shapes, &shapeUse{shape: st.shape, first: len(s.candidates)})
	}
	c := candidate{
		line: int32(number), author: noAuthor, rest: int32(len(line) - len(rest)), shape: index, padding: st.padding,
		date: [3]int16{int16(st.date[0]), int16(st.date[1]), int16(st.date[2])}, clock: [3]int8{int8(st.hour), int8(st.minute), int8(st.second)},
	}
	use := s.shapes[index]
	if name, body, hasName := cutName(rest); hasName {
		c.author, c.isMarked = s.authorIndex(name), leadingMark(body) != ""
		use.messages++
		s.votes.addBody(body)
	} else if findNaming(rest, s.has).file != "" { // its name has other punctuation
		c.notice = certainNotice
	} else {
		c.notice = noticeIn(rest)
	}
	if len(s.authors) == 0 {
		s.votes.addNotice(rest, c.notice)
	}
	use.add(st, len(s.candidates))
	s.candidates = append(s.candidates, c)
	return true
}

// authorIndex returns the number of a name. Names beyond the limit share one, and the file is refused later.
func (s *survey) authorIndex(name string) int32 {
	index, isKnown := s.authors[name]
	if !isKnown && len(s.authors) <= 2*MaxPeople {
		index = int32(len(s.authors))
		s.authors[strings.Clone(name)] = index
	}
	return index
}

func (u *shapeUse) add(s stamp, candidate int) {
	u.last, u.isWide = candidate, u.isWide || s.isWide
	u.clock.addStamp(s)
	for bit := range u.paddings {
		u.paddings[bit] += int(s.padding >> bit & 1)
	}
}

// isPaddedAlike reports whether a stamp has leading zeros where most stamps of its shape have them.
func (u *shapeUse) isPaddedAlike(p padding) bool {
	for bit, count := range u.paddings {
		if p>>bit&1 == 1 && count < u.paddings[bit^1] {
			return false
		}
	}
	return true
}

// rejectOtherShapes marks the candidates as text whose stamps differ from the file's own. That is the first one, and
// any that takes over for many messages.
func (s *survey) rejectOtherShapes() {
	isOwn, last, messages := make([]bool, len(s.shapes)), -1, 0
	for i, use := range s.shapes {
		takesOver := (use.first > last || use.messages > messages) && use.messages >= minJoined
		hasFirstMessage := messages == 0 && use.messages > 0
		if i == 0 || takesOver || hasFirstMessage {
			isOwn[i], last, messages = true, max(last, use.last), messages+use.messages
		}
	}
	for i := range s.candidates {
		s.candidates[i].isText = !isOwn[s.candidates[i].shape]
	}
}

func (s *survey) stampOf(c candidate) stamp {
	return stamp{
		date: [3]int{int(c.date[0]), int(c.date[1]), int(c.date[2])}, hour: int(c.clock[0]), minute: int(c.clock[1]), second: int(c.clock[2]),
		shape: s.shapes[c.shape].shape,
	}
}

// readDates finds the order of day and month, and sets the time of each candidate. If no order fits all lines, only
// those of trusted authors count.
func (s *survey) readDates(chosen demes.DateOrder) (err error) {
	if err := s.shapes[0].clock.check(); err != nil {
		return err
	}
	isTrusted := s.trustedAuthors()
	s.readings, err = s.datesOf(isTrusted, true).readings(chosen)
	if err != nil && chosen == "" {
		s.readings, _ = s.datesOf(isTrusted, false).readings(chosen)
	}
	if len(s.readings) == 0 {
		return err
	}
	for i := range s.candidates {
		c := &s.candidates[i]
		at, exists := timeOf(s.stampOf(*c), s.readings[0].Order, s.now.Location())
		c.at, c.isText = at.Unix(), c.isText || !exists && i > 0
	}
	return nil
}

// minTrusted is how many lines make a name more likely a person's than a word in a typed list of dates.
const minTrusted = 4

// trustedAuthors reports for each name whether it is certainly a person's: it is the first, or a frequent one.
func (s *survey) trustedAuthors() []bool {
	lines, isTrusted := make([]int, len(s.authors)), make([]bool, len(s.authors))
	for _, c := range s.candidates {
		if !c.isText && c.author != noAuthor {
			lines[c.author]++
			isTrusted[c.author] = c.author == 0 || lines[c.author] >= minTrusted
		}
	}
	return isTrusted
}

// datesOf tests the orders of day and month against the lines of the trusted authors, or of all, and against those
// that are certainly WhatsApp's own.
func (s *survey) datesOf(isTrusted []bool, ofAll bool) *dates {
	ds, hasMessage := newDates(s.now), false
	for _, c := range s.candidates {
		isNamed, use := c.author != noAuthor, s.shapes[c.shape]
		isCertain := !hasMessage || c.notice == certainNotice
		hasMessage = hasMessage || isNamed
		if isNamed {
			isCertain = isTrusted[c.author]
		}
		isEvidence := isCertain || isNamed && ofAll
		if c.isText || !isEvidence {
			continue
		}
		ds.isWide = ds.isWide || use.isWide
		ds.addStamp(s.stampOf(c), int(c.line), isNamed && !c.isMarked, isCertain)
	}
	return ds
}

// inOrder returns the indexes of the longest series of messages whose times never decrease.
func (s *survey) inOrder() []int32 {
	var ends []int32 // for each length, the candidate with which the best such series ends
	previous := make([]int32, len(s.candidates))
	for i, c := range s.candidates {
		if c.isText || c.author == noAuthor {
			continue
		}
		length := sort.Search(len(ends), func(n int) bool { return s.candidates[ends[n]].at > c.at })
		if length > 0 {
			previous[i] = ends[length-1]
		}
		if length == len(ends) {
			ends = append(ends, 0)
		}
		ends[length] = int32(i)
	}
	for n := len(ends) - 1; n > 0; n-- {
		ends[n-1] = previous[ends[n]]
	}
	return ends
}

// rejectMisfits marks the candidates as text that have the file's own shape, but were probably typed.
func (s *survey) rejectMisfits() {
	series, writes := s.inOrder(), make([]bool, len(s.authors))
	for _, i := range series {
		writes[s.candidates[i].author] = true
	}
	for name, author := range s.authors {
		writes[author] = writes[author] || strings.HasPrefix(trim(name), "+") // a phone number
	}
	// Where several chats were joined into one file, the order says nothing.
	misplaced := s.countMessages() - len(series)
	isUnordered := misplaced >= minJoined && misplaced > len(series)/10
	before, followsMessage := int64(math.MinInt64), false
	for i := range s.candidates {
		c, after := &s.candidates[i], int64(math.MaxInt64)
		if len(series) > 0 && int(series[0]) == i {
			before, series = c.at, series[1:]
		}
		if len(series) > 0 {
			after = s.candidates[series[0]].at
		}
		fits := isUnordered || c.at+maxDisorder >= before && c.at-maxDisorder <= after
		isBetweenMessages := len(series) > 0 && before <= c.at && c.at <= after
		if isBetweenMessages { // then a line without a name needs no known words
			c.notice = max(c.notice, likelyNotice)
		}
		if followsMessage && !c.isText {
			c.isText = !s.beginsRecord(*c, fits, c.author != noAuthor && writes[c.author])
		}
		if !c.isText {
			followsMessage = c.author != noAuthor
		}
	}
}

// countMessages returns how many candidates have a name and are not marked as text.
func (s *survey) countMessages() (n int) {
	for _, c := range s.candidates {
		if !c.isText && c.author != noAuthor {
			n++
		}
	}
	return n
}

// beginsRecord reports whether a candidate after a message is more than a line of that message. fits is true if its
// time lies between those of its neighbours, and isByWriter if its name has a message that is in order.
func (s *survey) beginsRecord(c candidate, fits, isByWriter bool) bool {
	isPaddedAlike := s.shapes[c.shape].isPaddedAlike(c.padding)
	switch {
	case c.author != noAuthor:
		if fits {
			return isPaddedAlike || isByWriter
		}
		return isPaddedAlike && isByWriter
	case c.notice == certainNotice:
		return true
	case c.isContinued: // WhatsApp's own lines are single ones
		return false
	}
	mayBeNotice := c.notice == likelyNotice || s.language.notices == nil
	return fits && isPaddedAlike && mayBeNotice
}
