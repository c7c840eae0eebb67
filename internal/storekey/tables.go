package storekey

// Tables has the owner of each further table of the database. Those that hold a chat's and the profile's values
// are covered by the keys. A chat also owns its files, and the tables of its imports.
var Tables = map[string]Owner{
	"chat":    OfChat,
	"settled": OfChat,
	"held":    OfChat,
	"content": OfChat,
	"past":    OfChat,

	// What one membership needs.
	"outbox": OfDevice,
	"raft":   OfDevice,
	"secret": OfDevice,
	"spent":  OfDevice,

	// Indexes, which each device derives.
	"reply":        OfDevice,
	"fresh":        OfDevice,
	"found":        OfDevice,
	"terms":        OfDevice,
	"term":         OfDevice,
	"import_index": OfDevice,
}
