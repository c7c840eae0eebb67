package richtext

import (
	"cmp"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/text/tokenize"
)

// atSigns begin a mention. Chinese and Japanese keyboards type the wide one.
const atSigns = "@＠"

// idLength is how much of the beginning of an account tells two people of one name apart: "@Ann · 7k2q".
const idLength = 4

// Person is somebody who can be mentioned. An account can be listed once for each of its devices.
type Person struct{ Account, Name string }

// MayMention reports whether the tree of a text depends on who is in the chat.
func MayMention(text string) bool { return strings.ContainsAny(text, atSigns) }

// Mentions reports whether a tree mentions an account.
func Mentions(tree []demes.TextNode, account string) bool {
	return slices.ContainsFunc(tree, func(node demes.TextNode) bool {
		isMeant := node.All || slices.Contains(node.Accounts, account)
		return isMeant || Mentions(node.Children, account) || Mentions(node.Hidden, account)
	})
}

// MentionsAll reports whether a tree mentions everybody.
func MentionsAll(tree []demes.TextNode) bool { return Mentions(tree, "") }

// alias is one spelling by which a person can be mentioned.
type alias struct {
	Person
	text, key string
	form      form
}

// form is how much of a name an alias has, from the least to the most.
type form int

const (
	firstWord    form = iota
	withoutSigns      // "Ann" for "Ann 🌸", "Jean Luc" for "Jean-Luc"
	wholeName
)

// aliases are sorted by their keys.
type aliases []alias

func aliasesOf(people []Person) (all aliases) {
	for _, p := range people {
		whole := strings.Join(strings.Fields(p.Name), " ")
		all = append(all, alias{p, whole, tokenize.Key(whole), wholeName})
		add := func(text string, as form) {
			if text != whole {
				all = append(all, alias{p, text, tokenize.Key(text), as})
			}
		}
		words := strings.Fields(strings.Map(onlyLetters, whole))
		add(strings.Join(words, " "), withoutSigns)
		add(strings.ReplaceAll(strings.ReplaceAll(whole, "-", " "), "\u200c", " "), withoutSigns)
		add(tokenize.Spelled(whole), withoutSigns)
		if len(words) > 1 {
			add(strings.Join(words, ""), withoutSigns) // as Japanese and Persian names are often typed
			add(words[0], firstWord)
		}
	}
	slices.SortStableFunc(all, func(a, b alias) int { return cmp.Compare(a.key, b.key) })
	return all
}

func onlyLetters(r rune) rune {
	if unicode.Is(unicode.Variation_Selector, r) || !inName(r) && !unicode.IsSpace(r) {
		return -1
	}
	return r
}

// longest returns the longest name with which a text begins, and whom it means.
func (all aliases) longest(text string) (length int, meant []Person) {
	for key, end := range tokenize.Beginnings(text) {
		from, _ := slices.BinarySearchFunc(all, key, func(c alias, key string) int { return cmp.Compare(c.key, key) })
		if from == len(all) || !strings.HasPrefix(all[from].key, key) {
			break
		}
		to := from
		for to < len(all) && all[to].key == key {
			to++
		}
		if to == from || end <= length || !endsName(text[:end], text[end:]) {
			continue
		}
		if people, more := all[from:to].withID(text[end:]); len(people) > 0 {
			length, meant = end+more, people
		} else if people := all[from:to].best(text[:end]); len(people) > 0 {
			length, meant = end, people
		}
	}
	return length, meant
}

// withID returns the people whose account begins with what follows their name, and the length of that.
func (all aliases) withID(text string) (meant []Person, length int) {
	space := func(r rune) bool { return r == ' ' || r == '\u00a0' }
	rest, dotted := strings.CutPrefix(strings.TrimLeftFunc(text, space), "·")
	rest = strings.TrimLeftFunc(rest, space)
	id := rest[:span(rest, tokenize.InWord)]
	for _, c := range all {
		if dotted && len(id) >= idLength && strings.HasPrefix(c.Account, id) {
			meant = append(meant, c.Person)
		}
	}
	return meant, len(text) - len(rest) + len(id)
}

// best returns the people whom a name means. It means all who have it as their whole name, but a
// first name counts only if one person has it.
func (all aliases) best(typed string) (meant []Person) {
	typed = strings.Join(strings.Fields(typed), " ")
	var top []int
	for _, c := range all {
		switch rank := c.rank(typed); slices.Compare(rank, top) {
		case 1:
			top, meant = rank, []Person{c.Person}
		case 0:
			meant = append(meant, c.Person)
		}
	}
	if form(top[1]) == firstWord && slices.ContainsFunc(meant, func(p Person) bool { return p.Account != meant[0].Account }) {
		return nil
	}
	return meant
}

// rank orders the aliases of one key: by their letters, then by their form, then by their case.
func (c alias) rank(typed string) []int {
	fit := max(tokenize.FitOf(typed, c.text), tokenize.Folded)
	return []int{int(min(fit, tokenize.Caseless)), int(c.form), int(fit)}
}

// beginsName reports whether a mention can follow a character. Within a word, @ is a part of an
// address. Arabic and Hebrew join "and" and "to" to the next word.
func beginsName(before rune) bool {
	return !tokenize.InWord(before) || unicode.In(before, unicode.Arabic, unicode.Hebrew)
}

// endsName reports whether a name is over where the rest of a text begins: "Ann" is not in "Anna",
// "Ann-Marie" or "ann.example", but it is in "Ann's", and in "Annさん".
func endsName(name, rest string) bool {
	last, _ := utf8.DecodeLastRuneInString(strings.TrimRightFunc(name, unicode.IsMark))
	rest = strings.TrimLeft(rest, "\u00ad\u200c")
	if sign, size := utf8.DecodeRuneInString(rest); strings.ContainsRune("._-‐‑@", sign) {
		rest = rest[size:]
	}
	next, _ := utf8.DecodeRuneInString(rest)
	return !tokenize.InWord(last) || !tokenize.InWord(next)
}

// mention reads @ and a name. If nobody is called that, the name is the word that follows, and the
// node has no accounts.
func (w *writer) mention(text string) int {
	sign, size := utf8.DecodeRuneInString(text)
	name := text[size:]
	if first, _ := utf8.DecodeRuneInString(name); !beginsName(w.before) || unicode.IsSpace(first) {
		return 0
	}
	length, meant := w.people.longest(name)
	if known := w.longestResolved(name); len(known.Name) >= max(length, 1) {
		w.add(demes.TextNode{Kind: demes.TextMention, Text: text[:size+len(known.Name)], Accounts: known.Accounts, All: known.IsAll})
		return size + len(known.Name)
	}
	if length == 0 && sign == '@' && !isWord(w.before) {
		length = len(strings.TrimRight(name[:span(name, inName)], ".-'\u00a0"))
	}
	if length == 0 {
		return 0
	}
	var accounts []string
	for _, p := range meant {
		accounts = append(accounts, p.Account)
	}
	slices.Sort(accounts)
	w.add(demes.TextNode{Kind: demes.TextMention, Text: text[:size+length], Accounts: slices.Compact(accounts)})
	return size + length
}

func inName(r rune) bool { return isWord(r) || strings.ContainsRune("_.-'\u00a0", r) }
