"""The load report: one model, shown in the terminal, as ``report.json`` and as ``report.html``.

The subpackage ``watch`` is the live view. This package may import the runs and everything below the runs.

===============  =================================================================================
``model``        the report's model, and the schema version of ``report.json``
``build``        from a run folder to the model
``findings``     decides on PASS, FAIL or INVALID
``verdict``      texts of the promises, violations and limits
``files``        writes ``report.json``, ``report.html`` and the tables; reads ``report.json``
``html``         renders the page from the templates in ``assets/``
``charts``       all charts of the page as SVG, and the time series for its script
``figures``      one module for each type of chart
``captions``     titles of the charts, with their main figures
``tables``       tables as CSV and Parquet
``terminal``     the summary after a run, made of ``terminal_blocks``
``wording``      formats numbers, times and money; the glossary; explanations of errors
``json_schema``  the JSON Schema of ``report.json``
===============  =================================================================================
"""
