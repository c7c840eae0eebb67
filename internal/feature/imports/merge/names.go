package merge

// Names knows which names of several exports are one person's. It maps the hash of a name to that of the first one.
type Names map[uint64]uint64

// Renames maps those of the given names that are not their person's first one to that.
func (n Names) Renames(names []string) map[string]string {
	byHash, renames := map[uint64]string{}, map[string]string{}
	for _, name := range names {
		byHash[hashText(name)] = name
	}
	for later, first := range n {
		renames[byHash[later]] = byHash[first]
	}
	return renames
}

func (n Names) first(name uint64) uint64 {
	if first, exists := n[name]; exists {
		return first
	}
	return name
}

// learn records each name of an export whose matches mostly have another name in the list.
func (n Names) learn(m *matching) {
	type rename struct{ from, to uint64 }
	pairs, totals := map[rename]int{}, map[uint64]int{}
	for i, entry := range m.entries {
		if entry != unmatched {
			pairs[rename{n.first(m.list.Entries[entry].name), m.export[i].name}]++
			totals[m.export[i].name]++
		}
	}
	for one, count := range pairs {
		if one.from != one.to && 2*count > totals[one.to] {
			n[one.to] = one.from
		}
	}
}
