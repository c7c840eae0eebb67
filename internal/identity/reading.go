package identity

import (
	"encoding/hex"
	"regexp"
	"slices"
	"strings"
	"unicode"

	"golang.org/x/text/unicode/norm"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/identity/bip39"
)

const (
	// MaxPhrase bounds, in bytes, the text in which the 24 words are looked for.
	MaxPhrase = 64 << 10
	// maxListed bounds the words of the list in a row. The checksum has only eight bits, so it
	// cannot pick the 24 from many more.
	maxListed = 4 * PhraseWords
	// uniquePrefix is the number of first letters that identify a word of the list.
	uniquePrefix = 4
)

// ReadPhrase finds the 24 words in a text, and returns their seed. Case, punctuation and the
// text around them do not matter, and the first four letters of a word are enough, since the
// list was made that way. Words that are numbered from 1 to 24 may stand in any order, as in
// columns. The error says which word is wrong.
func ReadPhrase(text string) (seed []byte, err error) {
	if len(text) > MaxPhrase {
		return nil, tooManyWords()
	}
	words := splitPhrase(text)
	candidates := numbered(words)
	if len(candidates) == 0 {
		if candidates, err = inARow(words); err != nil {
			return nil, err
		}
	}
	for _, candidate := range candidates {
		found, ok := seedOf(candidate)
		if ok && seed != nil && !slices.Equal(found, seed) {
			return nil, badPhrase("This text can be read as the words of several accounts", "Enter only the 24 words of your account.")
		}
		if ok {
			seed = found
		}
	}
	switch {
	case seed != nil:
		return seed, nil
	case len(candidates) > 0:
		return nil, whatIsWrong(candidates[0])
	}
	return nil, whatIsWrong(likeliest(words))
}

// HasEnoughWords reports whether a text that is being entered can be all of the 24 words.
func HasEnoughWords(text string) bool {
	_, err := ReadPhrase(text)
	return err == nil || len(withoutProse(splitPhrase(text))) >= PhraseWords
}

// word is one word of a text.
type word struct {
	typed  string
	listed string // the word of the list that it stands for; empty: none
	number int    // that stands before it; 0: none
	part   int    // counts lines, sentences and labels
	label  bool   // its part ends with a colon
}

func isUnknown(w word) bool { return w.listed == "" }

var (
	// brokenWord is where a word goes on in the next line: quoted-printable, or a soft hyphen.
	brokenWord = regexp.MustCompile(`[=\x{ad}]\r?\n`)
	// quotedBytes are spaces and other letters than English ones, in quoted-printable.
	quotedBytes = regexp.MustCompile(`(?:=[0-9A-F]{2}){2,}|=20|=09|=0A`)
	// markup is what HTML writes between words.
	markup      = regexp.MustCompile(`(?i)</?(?:li|ol|ul|td|tr|p|br|div|span)\b[^<>]*>|&(?:nbsp|gt|quot);`)
	phraseToken = regexp.MustCompile(`\pL+:?|\p{Nd}+(?:st|nd|rd|th)?\b[.:]?|\p{Nd}+[.:]?|[\n.!?"。]`)
)

// splitPhrase finds the words. Whatever is no letter divides them, except accents and marks that
// nobody sees, which copying may bring along.
func splitPhrase(text string) (words []word) {
	text = quotedBytes.ReplaceAllStringFunc(brokenWord.ReplaceAllString(text, ""), func(quoted string) string {
		raw, _ := hex.DecodeString(strings.ReplaceAll(quoted, "=", "")) // the pattern has checked the digits
		return string(raw)
	})
	text = strings.Map(func(r rune) rune {
		switch {
		case unicode.In(r, unicode.Cf, unicode.Mn):
			return -1
		case r == 'ı': // the small I of a Turkish keyboard
			return 'i'
		case r == '\r':
			return '\n'
		}
		return unicode.ToLower(r)
	}, norm.NFKD.String(markup.ReplaceAllString(text, " ")))
	var next word
	for _, token := range phraseToken.FindAllString(text, -1) {
		switch first := []rune(token)[0]; {
		case unicode.IsDigit(first):
			next.number = numberIn(token)
		case unicode.IsLetter(first):
			next.typed, next.label = strings.CutSuffix(token, ":")
			next.listed = findWord(next.typed)
			words = append(words, next)
			for i := len(words) - 1; next.label && i >= 0 && words[i].part == next.part; i-- {
				words[i].label = true
			}
			next.number = 0
			if next.label {
				next.part++
			}
		default:
			next.part++
		}
	}
	return words
}

// numberIn reads Latin, Arabic and Persian digits. A large number is just too large.
func numberIn(token string) (n int) {
	for _, r := range token {
		if unicode.IsDigit(r) {
			n = min(10*n+int(r%16), PhraseWords+1)
		}
	}
	return n
}

// findWord finds a word of the list by itself or by its first letters.
func findWord(typed string) string {
	at, exact := slices.BinarySearch(bip39.English, typed)
	isAbbreviation := len(typed) >= uniquePrefix && at < len(bip39.English) && strings.HasPrefix(bip39.English[at], typed)
	if exact || isAbbreviation {
		return bip39.English[at]
	}
	return ""
}

// numbered returns each run of words with the numbers from 1 to 24, in the order of these. The run
// with the fewest unknown words is first.
func numbered(words []word) (runs [][]word) {
	words = slices.DeleteFunc(slices.Clone(words), func(w word) bool { return w.number < 1 || w.number > PhraseWords })
	for i := 0; i+PhraseWords <= len(words); i++ {
		run := make([]word, PhraseWords)
		for _, w := range words[i : i+PhraseWords] {
			run[w.number-1] = w
		}
		if !slices.Contains(run, word{}) {
			runs = append(runs, run)
		}
	}
	slices.SortStableFunc(runs, func(a, b []word) int { return unknown(a) - unknown(b) })
	return runs
}

// inARow returns the runs of 24 words of the list that can be the phrase: those that are whole
// lines or sentences, or else, in a text with other words, all.
func inARow(words []word) ([][]word, error) {
	var whole, all [][]word
	listed := 0
	for i, w := range words {
		listed++
		if isUnknown(w) {
			listed = 0
		}
		if listed > maxListed {
			return nil, tooManyWords()
		}
		if listed < PhraseWords {
			continue
		}
		first := i + 1 - PhraseWords
		all = append(all, words[first:i+1])
		startsPart := first == 0 || words[first-1].part != words[first].part
		endsPart := i == len(words)-1 || words[i+1].part != w.part
		if startsPart && endsPart {
			whole = append(whole, words[first:i+1])
		}
	}
	if len(whole) > 0 || unknown(words) == 0 {
		return whole, nil
	}
	return all, nil
}

func unknown(words []word) (n int) {
	for _, w := range words {
		if isUnknown(w) {
			n++
		}
	}
	return n
}

func seedOf(words []word) ([]byte, bool) {
	var listed []string
	for _, w := range words {
		listed = append(listed, w.listed)
	}
	entropy, ok := bip39.Decode(listed)
	return entropy[:], ok
}

// withoutProse leaves out labels, and the lines and sentences with several words that are not of
// the list, unless most of their words are.
func withoutProse(words []word) (kept []word) {
	for len(words) > 0 {
		size := 1
		for size < len(words) && words[size].part == words[0].part {
			size++
		}
		if n := unknown(words[:size]); !words[0].label && (n < 2 || 4*n < size) {
			kept = append(kept, words[:size]...)
		}
		words = words[size:]
	}
	return kept
}

// likeliest returns the words that were meant as the phrase, of a text that has none.
func likeliest(words []word) []word {
	kept, run := withoutProse(words), bestRun(words)
	oneTypo := unknown(run) == 1 && slices.Contains(kept, run[slices.IndexFunc(run, isUnknown)])
	if len(words) == PhraseWords || len(kept) == 0 {
		return run
	}
	kept = bestRun(kept)
	if oneTypo && (len(kept) < PhraseWords || unknown(kept) > 1) { // a word shares its line with prose
		return run
	}
	return kept
}

// bestRun returns the 24 words in a row with the fewest unknown ones. If none is unknown, it is
// their number that is wrong, and it returns all.
func bestRun(words []word) []word {
	if len(words) <= PhraseWords || unknown(words) == 0 {
		return words
	}
	best := words[:PhraseWords]
	for i := range len(words) - PhraseWords + 1 {
		if run := words[i : i+PhraseWords]; unknown(run) < unknown(best) {
			best = run
		}
	}
	return best
}

// whatIsWrong explains why these words are no phrase.
func whatIsWrong(words []word) error {
	if i := slices.IndexFunc(words, isUnknown); i >= 0 {
		return badPhrase(demes.Wordsf("Word %d, %q, is not one of the words that DeMes uses", i+1, shorten(words[i].typed)),
			"Check your notes. Each of the 24 is a plain English word.")
	}
	if len(words) != PhraseWords {
		return badPhrase(demes.Wordsf("These are %d words instead of %d", len(words), PhraseWords), "Check whether one is missing or appears twice.")
	}
	return badPhrase("These 24 words do not belong to an account", "One of them is wrong, or their order is. Compare them with your notes, one by one.")
}

func tooManyWords() error {
	return badPhrase("This is more than 24 words", "Enter only the 24 words of your account.")
}

func badPhrase(title, detail demes.Words) error {
	return demes.ProblemOf(demes.CodeBadInput, title, detail)
}

// shorten keeps an error on one line.
func shorten(word string) string {
	const most = 24
	if runes := []rune(word); len(runes) > most {
		return string(runes[:most]) + "…"
	}
	return word
}
