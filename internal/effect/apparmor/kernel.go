// Package apparmor finds out which services AppArmor confines, and which files it keeps from them.
package apparmor

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"gyrum.ai/internal/util/lazy"
)

// Kernel answers for the running kernel of this machine.
type Kernel struct{}

// ownCgroup matches the cgroup of a service's own processes. Those of its containers are below it.
var ownCgroup = lazy.Regexp(`(?m):/system\.slice/(?:[^/\n]+\.slice/)*([^/\n]+\.service)$`)

// ConfinedServices returns the profiles of the processes of each service that has a confined one.
// The profile "" stands for the processes that are not confined.
func (Kernel) ConfinedServices() map[string][]string {
	ofManager, err := os.ReadFile("/proc/1/attr/current")
	if err != nil {
		return nil // the kernel has no security module
	}

	profiles := map[string]string{}
	isAnyConfined := false
	processes, _ := filepath.Glob("/proc/[0-9]*")
	for _, process := range processes {
		label, err := os.ReadFile(process + "/attr/current")
		if err != nil { // it may have ended
			continue
		}

		profile, isEnforced := strings.CutSuffix(strings.TrimSpace(string(label)), " (enforce)")
		isOfContainer := string(label) == string(ofManager)
		if !isEnforced || isOfContainer {
			profile = ""
		}
		profiles[process] = profile
		isAnyConfined = isAnyConfined || profile != ""
	}
	if !isAnyConfined {
		return nil
	}

	services := map[string][]string{}
	for process, profile := range profiles {
		cgroup, _ := os.ReadFile(process + "/cgroup")
		service := ownCgroup().FindStringSubmatch(string(cgroup))
		if service != nil && !slices.Contains(services[service[1]], profile) {
			services[service[1]] = append(services[service[1]], profile)
		}
	}

	for unit, profiles := range services {
		if slices.Equal(profiles, []string{""}) {
			delete(services, unit)
		}
	}
	return services
}

// The parts of a query, as aa_query_label(2) makes it.
const (
	queryFile = "/sys/kernel/security/apparmor/.access"
	classFile = 2
	mayRead   = 4
)

// Forbids reports whether a loaded profile is known to forbid the reading of a path without
// symlinks. The query changes nothing, but it is a write, so a check that confines itself gets no
// answer.
func (Kernel) Forbids(profile, file string) bool {
	query, err := os.OpenFile(queryFile, os.O_RDWR, 0)
	if err != nil {
		return false
	}
	defer query.Close()

	_, err = fmt.Fprintf(query, "label\x00%s\x00%c%s", profile, classFile, file)
	if err != nil {
		return false
	}

	var allowed, denied uint32
	_, err = fmt.Fscanf(query, "allow %v\ndeny %v\n", &allowed, &denied)
	return err == nil && allowed&^denied&mayRead == 0
}
