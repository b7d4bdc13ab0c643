package main

import (
	"slices"

	"github.com/spf13/cobra"

	"gyrum.ai/app/rollout/updated"
)

// imagesHelp is the paragraph on --images in the help of patch and ssh patch.
const imagesHelp = `With --images, it updates the containers of the declared Compose projects in place of packages.
It pulls their tags, and recreates the services whose tags have moved, with exactly the digests
in the plan. --dry-run pulls too, but changes no container. undo_on applies as for apply.
A project that does not work, or whose image cannot be pulled, stops no other; the exit code is 1.`

// addImages adds the flags that patch and ssh patch share for container images.
func (a *applyFlags) addImages(cmd *cobra.Command) {
	f := cmd.Flags()
	f.BoolVar(&a.Patch.Images, "images", false, "update the images of the declared Compose projects, in place of packages")
	f.StringArrayVar(&a.Patch.Projects, "project", nil, "with --images, update only the project with this `NAME` or directory; can be repeated")
	a.addUndoOn(cmd)
}

// checkImages refuses the flags that are only for images without --images, and those for packages with it.
func (a *applyFlags) checkImages(cmd *cobra.Command) error {
	for _, name := range []string{"project", "undo-on"} {
		if !a.Patch.Images && cmd.Flags().Changed(name) {
			return usage("--%s needs --images", name)
		}
	}
	for _, name := range []string{"security", "reboot", "reboot-timeout", "versions", "no-refresh", "allow-releaseinfo-change", "lock-timeout"} {
		if a.Patch.Images && cmd.Flags().Changed(name) {
			return usage("--%s is for packages; leave it out, or patch them separately without --images", name)
		}
	}
	if a.Patch.Images && a.Rehearse {
		return usage("--rehearse cannot test --images, because a rehearsal runs no Docker")
	}
	return nil
}

// repeatedImages returns the arguments that plan a patch of images again.
func (a *applyFlags) repeatedImages() []string {
	return slices.Concat([]string{"--images"}, a.repeated(), updated.Arguments(a.Patch.Projects))
}

// projectsHelp is the paragraph on --project in the help of undo and ssh undo.
const projectsHelp = `With --project, it takes back only that Compose project's part of a patch --images, by default of
the last one that has updated it. The other projects keep their images, and can be undone later.`

// addProjects adds the flag that restricts an undo to some Compose projects.
func (a *applyFlags) addProjects(cmd *cobra.Command) {
	const help = "undo only the new images of the Compose project with this `NAME` or directory; can be repeated"
	cmd.Flags().StringArrayVar(&a.Projects, "project", nil, help)
}
