// Package sentences builds errors in each way that the node does.
package sentences

import "fmt"

type Error struct{ Words string }

type Person struct{ Name string }

const constant = "A constant."

var (
	byCode = map[int]string{1: "From a map"}
	table  = []Error{{"From a table"}}
)

func problem(words string) *Error { return &Error{Words: words} }

func empty(what string) *Error { return problem("The " + what + " is empty") }

func two() (int, string) { return 0, "A second result" }

func cut(text string) string { return text[:9] }

func nameOf(p *Person) string {
	if p == nil {
		return "somebody"
	}
	return p.Name
}

func all(p *Person, size int) []*Error {
	closure := func(words string) *Error { return problem(words) }
	_, second := two()
	later := "A literal. A second sentence."
	later += " Added later."
	return []*Error{
		problem(constant), problem(byCode[size]), problem(second), problem(later), closure("From a closure"), empty("name"), empty("title"),
		problem(nameOf(p) + " is offline"), problem("Waiting for " + cut("no words")),
		problem(fmt.Sprintf("It has %d bytes, 5%% more than %q.", size, p.Name)),
	}
}
