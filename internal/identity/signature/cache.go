package signature

// generationSize is the number of signatures in each of a Cache's two generations. A device that joins a chat
// checks three signatures for each member, so one generation covers a chat of over 300.
const generationSize = 1024

// Cache holds the most recent valid signatures, so that each is verified only once.
// It never changes a result. The zero value is an empty cache, and a nil Cache stores nothing. It is not safe
// for concurrent use.
type Cache struct {
	recent, older map[cacheKey]struct{}
	stats         Stats
}

// Stats counts a Cache's misses and hits. Malformed signatures are neither.
type Stats struct {
	Checked int // misses
	Skipped int // hits
}

// cacheKey holds an equation's k and s. k is the hash of R, the public key and the message, of which only the
// message varies in length. R and s are the signature. So the key binds every byte of a Signed.
type cacheKey [64]byte

func (e *equation) cacheKey() (key cacheKey) {
	_ = e.k.ToBytes(key[:32]) // the lengths are right
	_ = e.s.ToBytes(key[32:])
	return key
}

// Valid checks one signature, unless it is in the cache.
func (c *Cache) Valid(s Signed) bool {
	e, ok := s.equation()
	if !ok || c.lookUp(&e) {
		return ok
	}
	if !e.holds() {
		return false
	}
	c.add(&e)
	return true
}

// Check checks those of many signatures that are not in the cache, as the function Check does. It returns for each
// signature whether it is valid.
func (c *Cache) Check(all []Signed, parallel func(n int, f func(int))) []bool {
	if c == nil {
		return Check(all, parallel)
	}
	valid := make([]bool, len(all))
	var equations []equation
	var places []int // of equations in all
	for i, s := range all {
		e, ok := s.equation()
		valid[i] = ok
		if ok && !c.lookUp(&e) {
			equations, places = append(equations, e), append(places, i)
		}
	}
	held := make([]bool, len(equations))
	inBatches(len(equations), parallel, func(from, to int) { holdEach(equations[from:to], held[from:to]) })
	for at, i := range places {
		valid[i] = held[at]
		if held[at] {
			c.add(&equations[at])
		}
	}
	return valid
}

// Stats returns the numbers of signatures that were checked and skipped so far.
func (c *Cache) Stats() Stats { return c.stats }

// lookUp reports whether an equation is known to hold, and counts the result.
func (c *Cache) lookUp(e *equation) bool {
	if c == nil {
		return false
	}
	key := e.cacheKey()
	_, isRecent := c.recent[key]
	_, isOlder := c.older[key]
	if isRecent || isOlder {
		c.stats.Skipped++
		return true
	}
	c.stats.Checked++
	return false
}

// add records an equation that holds. If the recent generation is full, it evicts the older one.
func (c *Cache) add(e *equation) {
	if c == nil {
		return
	}
	if c.recent == nil || len(c.recent) == generationSize {
		c.older, c.recent = c.recent, map[cacheKey]struct{}{}
	}
	c.recent[e.cacheKey()] = struct{}{}
}
