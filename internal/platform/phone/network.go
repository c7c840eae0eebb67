package phone

import (
	"fmt"
	"log/slog"
	"net/netip"
	"net/url"
	"slices"
	"strconv"
	"strings"

	"github.com/demes-chat/demes/internal/platform/netinfo"
)

const namePort = 53

// networkOf reads the values of a "network" line. It leaves out what is no address.
func networkOf(values url.Values, log *slog.Logger) netinfo.Network {
	n := netinfo.Network{Interface: values.Get("interface"), Metered: isSet(values, "metered")}
	if index, err := strconv.ParseUint(values.Get("index"), 10, 31); err == nil {
		n.Index = int(index)
	}
	n.Addresses = parseAll(values["address"], parsePrefix, log)
	n.Gateways = slices.DeleteFunc(parseAll(values["gateway"], netip.ParseAddr, log), netip.Addr.IsUnspecified)
	for _, server := range parseAll(values["dns"], netip.ParseAddr, log) {
		if server.Is6() && server.IsLinkLocalUnicast() && n.Index != 0 { // only the system could look up a zone's name
			server = server.WithZone(strconv.Itoa(n.Index))
		}
		n.NameServers = append(n.NameServers, netip.AddrPortFrom(server, namePort))
	}
	return n
}

func parseAll[T any](texts []string, parse func(string) (T, error), log *slog.Logger) (parsed []T) {
	for _, text := range texts {
		if one, err := parse(text); err == nil {
			parsed = append(parsed, one)
		} else {
			log.Warn("the app has named something that is no address", "error", err)
		}
	}
	return parsed
}

// parsePrefix reads ADDRESS/BITS, and drops the zone that Java adds to some addresses.
func parsePrefix(text string) (netip.Prefix, error) {
	addr, bits, _ := strings.Cut(text, "/")
	addr, _, _ = strings.Cut(addr, "%")
	return netip.ParsePrefix(addr + "/" + bits)
}

// networkID tells networks apart. Two of them can give a phone the same address.
func networkID(id string, n netinfo.Network) string {
	return fmt.Sprint(id, slices.SortedFunc(slices.Values(n.Addresses), netip.Prefix.Compare))
}
