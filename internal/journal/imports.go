package journal

import "github.com/demes-chat/demes"

// ImportIndexes stores the search indexes of chats that were imported from other messengers. An import never
// changes and is deleted as a whole, so each has an index of its own. The indexes are derived data: they are
// deleted with the chat's contents, and when the tokenization changes.
type ImportIndexes interface {
	// ImportIndexes lists the indexes of a chat, sorted by import id.
	ImportIndexes(chat demes.ChatID) ([]ImportIndex, error)

	// CreateImportIndex creates an empty index, unless the import has one. The chat must be stored.
	CreateImportIndex(chat demes.ChatID, id string) error

	// IndexImportPage adds the rows of one page, in ascending order of keys, and counts the page. It fails with
	// ErrUnknownImport if the index was deleted.
	IndexImportPage(chat demes.ChatID, id string, rows []ImportRow) error

	// SearchImport returns the rows that match a query, highest key first, without their terms. An import without an
	// index has none.
	SearchImport(chat demes.ChatID, id string, q ImportQuery) ([]ImportRow, error)

	// DeleteImportIndex deletes an index, if it exists. Erase then purges it from the files.
	DeleteImportIndex(chat demes.ChatID, id string) error
}

// ErrUnknownImport means that an import, or its index, does not exist.
var ErrUnknownImport = demes.Problem(demes.CodeUnknownImport, "This chat has no such import", "The import may have been deleted.")

// ImportIndex says how much of an import is indexed.
type ImportIndex struct {
	Import string // its id
	Pages  int
	Bytes  int64 // of the rows' data
}

// ImportRow is an imported message in an index.
type ImportRow struct {
	Key   int64    // positive, and unique in the import
	Terms []string // from tokenize.Of, and tags
	Data  []byte
}

// ImportQuery selects rows of an index. It needs a term or a tag.
type ImportQuery struct {
	Terms    []string   // as tokenize.Query makes them: all must occur
	Tags     [][]string // of each list, one must occur exactly
	From, To int64      // inclusive bounds on the key
	Limit    int
}

// Tag returns an index term that no text has, for filters. name consists of ASCII letters and digits.
func Tag(name string) string { return "\ue000" + name }
