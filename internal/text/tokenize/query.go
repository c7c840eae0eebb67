package tokenize

import (
	"cmp"
	"regexp"
	"slices"
	"strings"
	"unicode/utf8"
)

// Query is what somebody searches for. A text matches if it has a word that begins with each
// word of the query or has it in an ending, and contains each of its runs. For an Arabic word, its stem will do.
type Query struct{ wanted []wanted }

// wanted is a piece of a query. A text must have all that is in one of its choices: "Wi-Fi" asks
// for "wifi", or for "wi" and "fi".
type wanted struct {
	kind    kind
	choices [][]string
}

// Parse reads a query. Everything but words and emoji is ignored, so no query is wrong.
func Parse(text string) Query {
	q := ParseBeginnings(text)
	for i := range q.wanted {
		q.wanted[i].addEndings()
		q.wanted[i].addStems()
	}
	return q
}

// ParseBeginnings reads a query that finds words only by their beginnings, as suits names.
func ParseBeginnings(text string) Query {
	var q Query
	for p := range pieces(text) {
		if len(q.wanted) == MaxQuery {
			break
		}
		want := wanted{p.kind, [][]string{{spell(p.letters)}}}
		if len(p.parts) > 1 && p.kind != emoji {
			var parts []string
			for i := range min(len(p.parts), MaxQuery) {
				parts = append(parts, spell(p.part(i)))
			}
			want.choices = append(want.choices, parts)
		}
		if out, changed := spelledOut(source(text, p.letters)); changed && p.kind == word {
			want.choices = append(want.choices, []string{wordsOf(out)})
		}
		q.wanted = append(q.wanted, want)
	}
	return q
}

// Empty reports whether the query has no words.
func (q Query) Empty() bool { return len(q.wanted) == 0 }

// Terms returns what the terms of every matching text have. Choices reads each.
func (q Query) Terms() (out []string) {
	for _, want := range q.wanted {
		if len(want.choices) == 1 {
			out = append(out, want.terms(want.choices[0])...)
			continue
		}
		var choices []string
		for _, choice := range want.choices {
			choices = append(choices, strings.Join(want.terms(choice), " "))
		}
		out = append(out, strings.Join(choices, "|"))
	}
	slices.Sort(out)
	out = slices.Compact(out)
	return out[:min(len(out), MaxQuery)]
}

func (w wanted) terms(choice []string) (out []string) {
	for _, text := range choice {
		if w.kind == run {
			out = append(out, pairs(text, true)...)
		} else {
			out = append(out, cut(text))
		}
	}
	return out[:min(len(out), MaxQuery)]
}

// Choices reads a term of a query. For all beginnings in one of the choices, a text must have a term.
func Choices(term string) (out [][]string) {
	for choice := range strings.SplitSeq(term, "|") {
		out = append(out, strings.Split(choice, " "))
	}
	return out
}

// Has reports whether the terms of a text have a term of a query.
func Has(ofText []string, term string) bool {
	return slices.ContainsFunc(Choices(term), func(choice []string) bool {
		return !slices.ContainsFunc(choice, func(beginning string) bool {
			at, _ := slices.BinarySearch(ofText, beginning)
			return at == len(ofText) || !strings.HasPrefix(ofText[at], beginning)
		})
	})
}

// Match is a part of a text that a query has found, in bytes.
type Match struct{ From, To int }

// sought is a folded word, run or emoji of a query.
type sought struct {
	kind kind
	text string
}

// Find returns the parts of a text that the query finds, in order; none if the text does not
// match.
func (q Query) Find(text string) (out []Match) {
	found := map[sought][]Match{}
	for _, want := range q.wanted {
		for _, each := range slices.Concat(want.choices...) {
			found[sought{want.kind, each}] = nil
		}
	}
	for p := range pieces(text) {
		p.find(text, found)
	}
	for _, want := range q.wanted {
		at := slices.IndexFunc(want.choices, func(choice []string) bool {
			return !slices.ContainsFunc(choice, func(each string) bool { return found[sought{want.kind, each}] == nil })
		})
		if at < 0 {
			return nil
		}
		for _, each := range slices.Compact(slices.Sorted(slices.Values(want.choices[at]))) {
			out = append(out, found[sought{want.kind, each}]...)
		}
	}
	return merged(out)
}

// find adds the places at which this piece of a text has what is sought.
func (p piece) find(text string, found map[sought][]Match) {
	if p.kind == run {
		folded := spell(p.letters)
		for s := range found {
			if s.kind == run {
				found[s] = append(found[s], p.within(folded, s.text)...)
			}
		}
		return
	}
	p.findEndings(text, found)
	for r := range p.readings(text) {
		for s := range found {
			if s.kind == p.kind && strings.HasPrefix(r.text, s.text) {
				more, _ := slices.BinarySearch(r.ends, r.offset+len(strings.TrimSuffix(s.text, wordEnd)))
				last := p.part(r.first + more)
				found[s] = append(found[s], Match{p.part(r.first)[0].from, last[len(last)-1].to})
			}
		}
	}
}

// within returns the places at which a run, whose folded form is given, has another.
func (p piece) within(folded, want string) (out []Match) {
	for letters := p.letters; ; {
		before, after, has := strings.Cut(folded, want)
		if !has {
			return out
		}
		from := utf8.RuneCountInString(before)
		to := from + utf8.RuneCountInString(want)
		out = append(out, Match{letters[from].from, letters[to-1].to})
		folded, letters = after, letters[to:]
	}
}

// merged puts matches in order, and makes one of those that overlap.
func merged(all []Match) (out []Match) {
	slices.SortFunc(all, func(a, b Match) int { return cmp.Compare(a.From, b.From) })
	for _, m := range all {
		if last := len(out) - 1; last >= 0 && m.From < out[last].To {
			out[last].To = max(out[last].To, m.To)
		} else {
			out = append(out, m)
		}
	}
	return out
}

// bytesOf returns the length of the first characters of a text.
func bytesOf(text string, characters int) int {
	for i := range text {
		if characters == 0 {
			return i
		}
		characters--
	}
	return len(text)
}

// snippetBefore and snippetLength say how much of a text a snippet shows, in characters: two
// lines in a list of results.
const (
	snippetBefore = 40
	snippetLength = 160
)

// Part is a part of a snippet.
type Part struct {
	Text  string
	Found bool
}

// Snippet returns the part of a text around the first match, on one line.
func Snippet(text string, found []Match) (out []Part) {
	from := 0
	if len(found) > 0 {
		from = found[0].From
	}
	for range snippetBefore {
		_, size := utf8.DecodeLastRuneInString(text[:from])
		from -= size
	}
	to := from + bytesOf(text[from:], snippetLength)
	add := func(part string, is bool) {
		if part != "" {
			out = append(out, Part{breaks.ReplaceAllString(part, " "), is})
		}
	}
	if from > 0 {
		add("…", false)
	}
	for _, m := range found {
		if m.From >= from && m.From < to {
			add(text[from:m.From], false)
			from = min(m.To, to)
			add(text[m.From:from], true)
		}
	}
	add(text[from:to], false)
	if to < len(text) {
		add("…", false)
	}
	return out
}

// breaks are what a snippet shows as one space.
var breaks = regexp.MustCompile(`\s+`)
