package route

//lint:file-ignore SA1019 This file serves the programs that use deprecated fields.

import (
	"slices"

	"github.com/danielgtaylor/huma/v2"

	"github.com/demes-chat/demes"
)

// KeysWaiting is a state that the description still lists.
const KeysWaiting = demes.KeysWaiting

// withDeprecated fills the fields that only repeat others (docs/compatibility.md).
func withDeprecated(chat demes.ChatView) demes.ChatView {
	chat.Final = chat.Head.Index
	chat.Members = slices.Clone(chat.Members) // other readers share the list
	for i := range chat.Members {
		chat.Members[i].Elector = chat.Members[i].Council
	}
	return chat
}

// MarkDeprecated tells the readers of the description what to use instead.
func MarkDeprecated(schemas map[string]*huma.Schema) {
	for _, field := range []struct{ schema, name, text string }{
		{"Chat", "final", "The same as head.index."},
		{"Member", "elector", "The same as council."},
		{"Keys", "waits_for", "Always missing, and the state is never waiting."},
	} {
		property := schemas[field.schema].Properties[field.name]
		property.Deprecated, property.Description = true, field.text
	}
}
