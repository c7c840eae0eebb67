package contents

// Gap covers the committed events whose plaintext no connected member supplies. Its value changes when one arrives.
type Gap struct {
	Span
	supplied int
}

// Gap returns the current gap. It is empty while a member is being asked.
func (c *Contents) Gap() Gap {
	fr := c.fetcher
	if !fr.noKeys.Empty() && len(fr.Sources()) > 0 {
		return Gap{}
	}
	return Gap{fr.missing(), fr.supplied}
}
