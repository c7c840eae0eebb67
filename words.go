package demes

import (
	"encoding/json"
	"fmt"
	"regexp"
	"strconv"
	"strings"
	"time"
)

// Words is an English text for the user that keeps its values apart, so that a client can translate it. A string
// constant is a text without values, Wordsf adds values, and + joins texts. In JSON it is a list of Sentence.
type Words string

// valueMark stands before and after each value in Words. Between the marks is the JSON of a Value.
const valueMark = "\x00"

// Sentence is one sentence of a text for the user.
type Sentence struct {
	Code   string  `json:"code" doc:"The sentence in English, without its full stop. {1} or {n1} stands for the first value, and n marks a number. It is the sentence's key in the language files, and changes when the words do."`
	Values []Value `json:"values,omitempty"`
	Stop   bool    `json:"stop,omitempty" doc:"The sentence ends with a full stop."`
}

// Value is the variable part of a sentence. Besides Text, at most one field is set.
type Value struct {
	Text   string     `json:"text" doc:"The value as it stands in the English sentence."`
	Number *int64     `json:"number,omitempty"`
	Bytes  *int64     `json:"bytes,omitempty" doc:"A size."`
	Time   *time.Time `json:"time,omitempty"`
	List   []string   `json:"list,omitempty"`
	Words  Words      `json:"words,omitempty" doc:"The value is a text that can be translated too."`
}

// ListValue returns the value of a list, whose items the English text joins with separator.
func ListValue(items []string, separator string) Value {
	return Value{Text: strings.Join(items, separator), List: items}
}

var formatVerb = regexp.MustCompile(`%[-+# 0-9.]*[a-zA-Z%]`)

// Wordsf is fmt.Sprintf for Words: each argument becomes a value. An argument may also be a Value.
func Wordsf(format string, args ...any) Words {
	return Words(formatVerb.ReplaceAllStringFunc(format, func(verb string) string {
		if verb == "%%" {
			return "%"
		}
		if len(args) == 0 {
			return verb
		}
		value := valueOf(verb, args[0])
		args = args[1:]
		return value.marked()
	}))
}

func valueOf(verb string, arg any) Value {
	switch arg := arg.(type) {
	case Value:
		return arg
	case Words:
		return Value{Text: arg.String(), Words: arg}
	}
	value := Value{Text: fmt.Sprintf(verb, arg)}
	if number, err := strconv.ParseInt(value.Text, 10, 64); err == nil && verb == "%d" {
		value.Number = &number
	}
	return value
}

// marked returns the value as it stands in Words.
func (v Value) marked() string {
	encoded, err := json.Marshal(v)
	if err != nil { // a time that JSON cannot say
		return Value{Text: v.Text}.marked()
	}
	return valueMark + string(encoded) + valueMark
}

// placeholder returns what stands for the value in a code. position counts from 1.
func (v Value) placeholder(position int) string {
	if v.Number != nil {
		return "{n" + strconv.Itoa(position) + "}"
	}
	return "{" + strconv.Itoa(position) + "}"
}

// cut returns the text before the first value, that value, and the rest. value is nil if there is none.
func (w Words) cut() (before string, value *Value, after Words) {
	before, rest, _ := strings.Cut(string(w), valueMark)
	encoded, rest, isClosed := strings.Cut(rest, valueMark)
	if !isClosed || json.Unmarshal([]byte(encoded), &value) != nil || value == nil {
		return string(w), nil, ""
	}
	return before, value, Words(rest)
}

// String returns the text in English.
func (w Words) String() string {
	var english strings.Builder
	for w != "" {
		before, value, after := w.cut()
		english.WriteString(before)
		if value != nil {
			english.WriteString(value.Text)
		}
		w = after
	}
	return english.String()
}

// Sentences splits the text at its full stops. A stop within a value ends no sentence.
func (w Words) Sentences() []Sentence {
	all := []Sentence{{}}
	for w != "" {
		before, value, after := w.cut()
		if value == nil && strings.HasSuffix(before, ".") {
			before += " "
		}
		for i, part := range strings.Split(before, ". ") {
			if i > 0 {
				all[len(all)-1].Stop = true
				all = append(all, Sentence{})
			}
			all[len(all)-1].Code += part
		}
		if last := &all[len(all)-1]; value != nil {
			last.Values = append(last.Values, *value)
			last.Code += value.placeholder(len(last.Values))
		}
		w = after
	}
	if all[len(all)-1].Code == "" {
		return all[:len(all)-1]
	}
	return all
}

// MarshalJSON implements json.Marshaler.
func (w Words) MarshalJSON() ([]byte, error) { return json.Marshal(w.Sentences()) }

// UnmarshalJSON implements json.Unmarshaler.
func (w *Words) UnmarshalJSON(data []byte) error {
	var sentences []Sentence
	if err := json.Unmarshal(data, &sentences); err != nil {
		return err
	}
	texts := make([]string, len(sentences))
	for i, sentence := range sentences {
		var replacements []string
		for at, value := range sentence.Values {
			replacements = append(replacements, value.placeholder(at+1), value.marked())
		}
		texts[i] = strings.NewReplacer(replacements...).Replace(sentence.Code)
		if sentence.Stop {
			texts[i] += "."
		}
	}
	*w = Words(strings.Join(texts, " "))
	return nil
}

// wordsOf returns coded if that is the English text. Otherwise it returns the English text, without values.
func wordsOf(english string, coded Words) Words {
	if coded != "" && coded.String() == english {
		return coded
	}
	return Words(strings.ReplaceAll(english, valueMark, "\uFFFD"))
}
