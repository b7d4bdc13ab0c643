package main

import (
	"cmp"
	"encoding/json"
	"fmt"
	"os"
	"strings"

	"gyrum.ai/engine/catalog"
	"gyrum.ai/engine/catalog/lint"
)

// alertSettings are the fields of catalog.yaml or of a host's record that turn on alerts.
type alertSettings struct {
	Schedule string `json:"check_schedule"`
	Notify   string `json:"notify"`
}

// turnOnAlerts writes the settings that the role notify lacks into the record that --host names, or
// else prints them. It changes no setting that exists.
func (p *program) turnOnAlerts(root *os.Root) error {
	settings := catalog.Locate(root.FS(), "catalog.yaml")
	have := readAlertSettings(root, settings)
	record := catalog.Locate(root.FS(), "hosts/"+p.flags.host+".yaml")
	if p.flags.host != "" {
		own := readAlertSettings(root, record)
		have.Schedule = cmp.Or(own.Schedule, have.Schedule)
		have.Notify = cmp.Or(own.Notify, have.Notify)
	}

	missing := catalog.MissingForAlerts(have.Schedule, have.Notify)
	shown := "\n  " + strings.Join(missing, "\n  ")
	switch {
	case have.Schedule == "never" || have.Notify == "never":
		p.say("the role notify sends no alerts while check_schedule or notify is never")
	case len(missing) == 0:
	case p.flags.host == "":
		p.say("to get alerts, add this to the record of each host with the role notify, or to %s if all have it:%s",
			settings, shown)
	default:
		err := addFields(root, record, strings.Join(missing, "\n"))
		if err != nil {
			return fmt.Errorf("%s cannot be changed: %w; add this to it by hand:%s", record, err, shown)
		}
		p.say("added to %s, so that the host sends alerts:%s", record, shown)
	}
	return nil
}

// readAlertSettings finds none in a file that is missing or invalid, which validation reports.
func readAlertSettings(root *os.Root, name string) (found alertSettings) {
	raw, _ := root.ReadFile(name)
	document, _ := catalog.Document(name, raw)
	_ = json.Unmarshal(document, &found)
	return found
}

// addFields adds the fields of a YAML text to a file of the catalog.
func addFields(root *os.Root, name, fields string) error {
	info, err := root.Stat(name)
	if err != nil {
		return err
	}
	raw, err := root.ReadFile(name)
	if err != nil {
		return err
	}

	changed, err := catalog.SetFields(raw, fields)
	if err != nil {
		return err
	}
	return lint.Replace(root, name, changed, info.Mode().Perm())
}
