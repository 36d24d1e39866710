@rem Stands in for the shell's exec in the npm scripts, which cmd lacks.
@%*
