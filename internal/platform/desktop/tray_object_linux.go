//go:build !android

package desktop

import (
	"errors"
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strings"

	"github.com/godbus/dbus/v5"
)

const propertiesInterface = "org.freedesktop.DBus.Properties"

// properties are the values of an object or a menu item, by name.
type properties = map[string]dbus.Variant

// busObject is a D-Bus object with one interface and read-only properties.
type busObject struct {
	path       dbus.ObjectPath
	name       string
	methods    map[string]any // functions whose last result is a *dbus.Error
	signals    string         // as introspection XML
	properties func() properties
}

// export publishes the object, with the standard interfaces for properties and introspection.
func (o busObject) export(bus *dbus.Conn) error {
	get := func(_, name string) (dbus.Variant, *dbus.Error) {
		value, known := o.properties()[name]
		if !known {
			return value, dbus.NewError("org.freedesktop.DBus.Error.UnknownProperty", []any{name})
		}
		return value, nil
	}
	getAll := func(string) (properties, *dbus.Error) { return o.properties(), nil }
	introspect := func() (string, *dbus.Error) { return o.describe(), nil }
	return errors.Join(
		bus.ExportMethodTable(o.methods, o.path, o.name),
		bus.ExportMethodTable(map[string]any{"Get": get, "GetAll": getAll}, o.path, propertiesInterface),
		bus.ExportMethodTable(map[string]any{"Introspect": introspect}, o.path, "org.freedesktop.DBus.Introspectable"),
	)
}

// describe returns the object's introspection XML. GNOME's panel looks there for the method Activate.
func (o busObject) describe() string {
	var xml strings.Builder
	fmt.Fprintf(&xml, `<node><interface name=%q>%s`, o.name, o.signals)
	for _, name := range slices.Sorted(maps.Keys(o.methods)) {
		method := reflect.TypeOf(o.methods[name])
		fmt.Fprintf(&xml, `<method name=%q>`, name)
		for i := range method.NumIn() {
			fmt.Fprintf(&xml, `<arg direction="in" type=%q/>`, dbus.SignatureOfType(method.In(i)))
		}
		for i := range method.NumOut() - 1 {
			fmt.Fprintf(&xml, `<arg direction="out" type=%q/>`, dbus.SignatureOfType(method.Out(i)))
		}
		xml.WriteString(`</method>`)
	}
	values := o.properties()
	for _, name := range slices.Sorted(maps.Keys(values)) {
		fmt.Fprintf(&xml, `<property name=%q type=%q access="read"/>`, name, values[name].Signature())
	}
	return xml.String() + `</interface></node>`
}
