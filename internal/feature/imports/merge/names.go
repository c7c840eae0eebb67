package merge

// Renames maps the names of one export to what the list calls those people, as hashes. It holds for that export alone:
// on two phones, "Mum" may be two people.
type Renames map[uint64]uint64

// Resolve returns the renames as text. names are those of all exports.
func (r Renames) Resolve(names []string) map[string]string {
	if len(r) == 0 {
		return nil
	}
	byHash, renames := map[uint64]string{}, map[string]string{}
	for _, name := range names {
		byHash[hashText(name)] = name
	}
	for own, listed := range r {
		renames[byHash[own]] = byHash[listed]
	}
	return renames
}

// renames returns each name of the export whose matches mostly have another name in the list.
func (m *matching) renames() Renames {
	type names struct{ own, listed uint64 }
	pairs, totals := map[names]int{}, map[uint64]int{}
	for i, entry := range m.entries {
		if entry == unmatched {
			continue
		}
		one, listed := m.export[i], m.list.Entries[entry].name
		if !one.isNamesakeOf(listed) { // the list may have taken two people for one
			pairs[names{one.name, listed}]++
		}
		totals[one.name]++
	}
	renames := Renames{}
	for one, count := range pairs {
		if one.own != one.listed && 2*count > totals[one.own] {
			renames[one.own] = one.listed
		}
	}
	return renames
}

// isNamesakeOf reports whether the author's name is another one with a number, as "Sam #2" is of "Sam".
func (f Fingerprint) isNamesakeOf(name uint64) bool {
	return f.plainName != 0 && f.plainName == uint32(name)
}
