package cmdline

import (
	"errors"

	"github.com/spf13/pflag"
)

// OnOff returns a flag that leaves its value nil unless it is given.
func OnOff(value **bool) pflag.Value { return onOff{value} }

type onOff struct{ value **bool }

func (onOff) String() string { return "" }
func (onOff) Type() string   { return "on|off" }

func (f onOff) Set(text string) error {
	on, known := map[string]bool{"on": true, "true": true, "off": false, "false": false}[text]
	if !known {
		return errors.New("use on or off")
	}
	*f.value = &on
	return nil
}
