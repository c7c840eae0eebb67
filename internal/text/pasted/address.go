package pasted

import (
	"regexp"
	"strconv"
	"strings"
	"unicode"

	"golang.org/x/text/unicode/norm"

	"github.com/demes-chat/demes/internal/text/humanparse"
	"github.com/demes-chat/demes/internal/wire"
)

var (
	// bareAddress is a text that is an address and nothing else. Its host may be any name.
	bareAddress = regexp.MustCompile(`^(?:[\pL\pM\pN_.-]*|\[[^\s\[\]]+\]):(\d{1,5})$|^/(?:ip|dns)\S*\w$`)
	// addressInText is an address among words. Its host has to look like one, unlike that of "10:30".
	addressInText = regexp.MustCompile(`(?i)(?:^|[^\w./@-])(?:http://)?` +
		`((?:localhost|\d{1,3}(?:\.\d{1,3}){3}|\[[0-9a-f:.]+(?:%[\w.-]+)?\]|(?:[\w-]+\.)+[a-z][\w-]*):(\d{1,5})\b|/(?:ip|dns)\w*(?:/[\w.:%-]*\w)+)`)
)

func findAddress(text string) (Found, error) {
	text = strings.TrimSpace(strings.Map(func(r rune) rune {
		if unicode.Is(unicode.Cf, r) {
			return -1
		}
		if unicode.IsDigit(r) {
			return rune(humanparse.Plain(string(r))[0])
		}
		return r
	}, norm.NFKC.String(text)))
	var found Found
	for _, match := range addressInText.FindAllStringSubmatch(text, -1) {
		switch address, port := match[1], match[2]; {
		case port != "" && !isPort(port):
		case found.Kind == "":
			found = Found{Address, address}
		case !strings.EqualFold(found.Text, address):
			return Found{Kind: Address}, malformed("This text has several different addresses", "Paste only the one that you want to use.")
		}
	}
	if bare := bareAddress.FindStringSubmatch(text); bare != nil && (bare[1] == "" || isPort(bare[1])) {
		return Found{Address, text}, nil
	}
	if found.Kind == "" {
		return found, malformed("This is neither an invite link nor an address",
			"Copy the whole link; it starts with "+wire.LinkPrefix+". An address looks like localhost:3000 or 192.168.1.20:4001.")
	}
	return found, nil
}

func isPort(digits string) bool {
	_, err := strconv.ParseUint(digits, 10, 16)
	return err == nil
}
