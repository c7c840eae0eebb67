package parse

import (
	"regexp"
	"slices"
	"strconv"
	"strings"
	"unicode"
)

// A line of WhatsApp begins with a date and a time, as the phone's language writes them:
//
//	31/12/2023, 11:59 p. m. - Ann: text     Android
//	[31.12.23, 23:59:01] Ann: text          iPhone
//	31/12/13 23:59:01: Ann: text            iPhone, years ago

// stamp is the date and time with which a line of a WhatsApp export begins.
type stamp struct {
	date                 [3]int // in the file's order
	hour, minute, second int
	shape                shape
	padding              padding
	unknown              string // words beside the time that are not understood
	hasPeriod            bool
	isWide               bool // it has Chinese, Japanese or Korean words
}

// shape is what all stamps of a file have in common. A date that a person has typed or pasted usually differs in it.
type shape struct {
	end       byte   // what follows the stamp
	layout    string // see layoutOf
	separator byte   // of the date
	longYear  int8   // which number has four digits; -1: none
}

// padding has two bits for each number of the date and for the hour. The first is set if the number is written with a
// leading zero, and the second if it is written with one digit.
type padding uint8

// paddedNumbers is how many numbers a padding describes.
const paddedNumbers = 4

// maxStampLength is in bytes.
const maxStampLength = 160

var (
	dateForm = regexp.MustCompile(`(\d{1,4}) ?([./-]) ?(\d{1,2}) ?[./-] ?(\d{1,4})`)
	timeForm = regexp.MustCompile(`(\d{1,2}) ?[:.h] ?(\d\d)(?:[:.](\d\d))?`)
	// japaneseYear is a year of the eras Reiwa and Heisei, as in 3/18/R4.
	japaneseYear = regexp.MustCompile(`(\bR|\bH|令和|平成) ?(\d{1,2})\b`)
)

// cutStamp returns the stamp at the beginning of a line, and the rest of the line.
func cutStamp(line string) (s stamp, rest string, found bool) {
	line = strings.TrimLeftFunc(line, isMark)
	head, ends := line[:min(len(line), maxStampLength)], []string{" - ", " – ", ": "}
	if strings.HasPrefix(line, "[") {
		line, head, ends = line[1:], head[1:], []string{"]"}
	} else if first := []rune(head[:min(len(head), 4)]); len(first) == 0 || !unicode.IsDigit(first[0]) && first[0] < unicode.MaxASCII {
		return s, "", false // quickly: some languages begin with the word for the time of day, but none in Latin letters
	}
	// The earliest end wins: a later one is a part of the name or the text.
	slices.SortStableFunc(ends, func(a, b string) int { return strings.Index(head, a) - strings.Index(head, b) })
	for _, end := range ends {
		if at := strings.Index(head, end); at >= 0 {
			s, found = readStamp(withGregorianYear(plain(head[:at])))
			if found {
				s.shape.end = end[0]
				return s, strings.TrimPrefix(line[at+len(end):], " "), true
			}
		}
	}
	return s, "", false
}

// withGregorianYear replaces a year of the Japanese calendar in a stamp.
func withGregorianYear(text string) string {
	if !strings.ContainsAny(text, "RH令平") {
		return text
	}
	return japaneseYear.ReplaceAllStringFunc(text, func(year string) string {
		parts := japaneseYear.FindStringSubmatch(year)
		n, _ := strconv.Atoi(parts[2]) // they are digits
		if parts[1] == "R" || parts[1] == "令和" {
			return strconv.Itoa(2018 + n)
		}
		return strconv.Itoa(1988 + n)
	})
}

// readStamp reads a date and a time, with nothing but words around them.
func readStamp(text string) (s stamp, found bool) {
	group := func(text string, at []int, n int) string { return text[max(at[2*n], 0):max(at[2*n+1], 0)] }
	d := dateForm.FindStringSubmatchIndex(text)
	if d == nil {
		return s, false
	}
	rest := text[:d[0]] + dateSign + text[d[1]:]
	t := timeForm.FindStringSubmatchIndex(rest)
	if t == nil {
		return s, false
	}
	s.setNumbers(group(text, d, 1), group(text, d, 3), group(text, d, 4), group(rest, t, 1), group(rest, t, 2), group(rest, t, 3))
	rest = rest[:t[0]] + timeSign + withoutDigits(rest[t[0]:t[1]]) + rest[t[1]:]
	s.shape = shape{layout: layoutOf(rest), separator: text[d[4]], longYear: -1}
	if s.date[0] > 999 {
		s.shape.longYear = 0
	} else if s.date[2] > 999 {
		s.shape.longYear = 2
	}
	words := strings.FieldsFunc(strings.ToLower(rest), func(r rune) bool { return !isLetter(r) })
	validTime := s.hour <= 24 && s.minute <= 59 && s.second <= 59
	if len(words) > 5 || strings.ContainsAny(rest, "0123456789") || !validTime {
		return s, false
	}
	s.readPeriod(words)
	s.isWide = strings.ContainsFunc(rest, func(r rune) bool { return unicode.In(r, unicode.Han, unicode.Hangul) })
	return s, true
}

// setNumbers parses the three numbers of the date, then hour, minute and second. One that is empty is 0.
func (s *stamp) setNumbers(digits ...string) {
	for i, into := range []*int{&s.date[0], &s.date[1], &s.date[2], &s.hour, &s.minute, &s.second} {
		*into, _ = strconv.Atoi(digits[i])
		switch {
		case i >= paddedNumbers:
		case len(digits[i]) == 1:
			s.padding |= 2 << (2 * i)
		case digits[i][0] == '0':
			s.padding |= 1 << (2 * i)
		}
	}
}

// These stand for the date and the time in a layout.
const (
	dateSign = "\x01"
	timeSign = "\x02"
)

// withoutDigits returns the points and colons of a time.
func withoutDigits(clock string) string {
	return strings.Map(func(r rune) rune {
		if r == ':' || r == '.' {
			return r
		}
		return -1
	}, clock)
}

func isLetter(r rune) bool { return unicode.IsLetter(r) || unicode.IsMark(r) }

// layoutOf reduces a stamp without its numbers to what is the same at all times of day. Each run of words becomes "A"
// if it begins with a capital, and otherwise "a".
func layoutOf(text string) string {
	layout, inWords := make([]rune, 0, len(text)), false
	for _, r := range text {
		switch {
		case inWords && (isLetter(r) || strings.ContainsRune(" .'’-", r)):
		case unicode.IsUpper(r):
			layout, inWords = append(layout, 'A'), true
		case isLetter(r):
			layout, inWords = append(layout, 'a'), true
		default:
			layout, inWords = append(layout, r), false
		}
	}
	return string(layout)
}

// readPeriod turns a time of a 12-hour clock into one of 24 hours.
func (s *stamp) readPeriod(words []string) {
	for n := len(words); n > 0; n-- {
		for from := 0; from+n <= len(words); from++ {
			if begins, known := periods[strings.Join(words[from:from+n], "")]; known {
				s.hasPeriod = true
				if s.hour <= 12 {
					s.hour = (begins + (s.hour-begins+24)%12) % 24
				}
				return
			}
		}
	}
	s.hour, s.unknown = s.hour%24, strings.Join(words, " ")
}

// periods has the words for times of day, without spaces and points. Each stands for the twelve hours from
// one on. The spellings are those of the Unicode CLDR.
var periods = func() map[string]int {
	out := map[string]int{}
	for begins, words := range map[int]string{
		0: `am vorm vm morgens nachts inthemorning matin dumatin damanhã damadrugada delamañana delamadrugada dimattina dinotte sochtends snachts
			ap de dop fh fm pagi pd pg priekšp priešpiet rn sa sáng öö sabah πμ дп претпл пробяд утра ночи ص صباحًا صباحا فجرًا قظ قبلازظهر صبح بامداد
			לפנהצ पूर्वाह्न सुबह সকাল পূর্বাহ্ণ முற்பகல் පෙව ก่อนเที่ยง 上午 早上 清晨 凌晨 午前 오전`,
		7: `mittags siang tengahhari trưa ظهر ظهرًا दोपहर দুপুর 中午`,
		12: `pm nachm nm abends intheafternoon intheevening aprèsmidi soir dusoir datarde danoite delatarde delanoche dipomeriggio disera smiddags savonds
			ip du odp eh em sore petang malam md ptg pēcp popiet pop ch chiều tối ös μμ пп попл слобяд дня вечера م مساءً مساء بعدالظهر بظ بعدازظهر عصر
			אחהצ अपराह्न शाम বিকাল অপরাহ্ণ பிற்பகல் පව หลังเที่ยง 下午 傍晚 晚上 午後 오후`,
		18: `atnight đêm gece شب نیمهشب ليلاً रात রাত্রি 半夜 午夜`,
	} {
		for word := range strings.FieldsSeq(words) {
			out[word] = begins
		}
	}
	return out
}()

// isMark reports whether a character only sets the direction of text, or marks its encoding.
func isMark(r rune) bool { return unicode.Is(unicode.Bidi_Control, r) || r == '\ufeff' }

func withoutMarks(text string) string {
	return strings.Map(func(r rune) rune {
		if isMark(r) {
			return -1
		}
		return r
	}, text)
}

// plain returns a stamp with ASCII digits and spaces, and without invisible characters.
func plain(text string) string {
	return strings.Map(func(r rune) rune {
		switch {
		case r < unicode.MaxASCII:
			return r
		case unicode.IsSpace(r):
			return ' '
		case unicode.Is(unicode.Cf, r):
			return -1
		case unicode.IsDigit(r):
			zero := r
			for unicode.IsDigit(zero - 1) {
				zero--
			}
			return '0' + (r-zero)%10
		}
		return r
	}, text)
}

// cleanName returns a name as one line of limited length, without invisible characters around its parts.
func cleanName(name string) string {
	words := strings.FieldsFunc(withoutMarks(name), func(r rune) bool { return unicode.IsSpace(r) || unicode.IsControl(r) })
	name = strings.Join(words, " ")
	if len(name) > maxName {
		runes := []rune(name)
		name = string(runes[:min(len(runes), maxName)])
	}
	if name == "" {
		return "?"
	}
	return name
}
